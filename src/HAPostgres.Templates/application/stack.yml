# 'hapg secrets stack' prints the definitions of the network and the secrets:
#
#   hapg secrets stack | docker stack deploy -c stack.yml -c - DATABASE_NAME-app
services:
  web:
    image: ${IMAGE:?Set IMAGE to the name of the application's image}
    ports: ["5080:8080"]
    networks: [database]
    secrets:
      - ca.crt
      # The password of the database's owner.
      - role_DATABASE_NAME_password
    deploy:
      replicas: 2
      update_config:
        order: start-first

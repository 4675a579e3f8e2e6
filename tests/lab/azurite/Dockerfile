# Azurite, the Azure Blob Storage emulator, for the long tests. Not part of the product.
FROM hapostgres/test-backup-servers
COPY node_modules /opt/azurite/node_modules
COPY serve.sh prepare.js /opt/azurite/
ENTRYPOINT ["bash", "/opt/azurite/serve.sh"]

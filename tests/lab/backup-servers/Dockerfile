# What repositories away from the swarm are tested with: an S3 server (s3rver) and an SSH server. No part of the product.
FROM debian:trixie-slim
# An SSH server that is not root lets in its own user alone, and Debian's password for a new user means a locked account.
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends libatomic1 libstdc++6 openssh-server openssl \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --system --uid 990 --no-create-home --home-dir /tmp --shell /bin/bash --password '*' pgbackrest
COPY node_modules /opt/s3/node_modules
RUN ln --symbolic /opt/s3/node_modules/node /usr/local/bin/node && node --version
COPY serve.sh /usr/local/bin/serve
USER pgbackrest
ENTRYPOINT ["bash", "/usr/local/bin/serve"]
CMD ["DNS:localhost", "IP:127.0.0.1"]

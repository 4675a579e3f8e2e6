# Debian's Redmine, which the long tests import. Not part of the product.
FROM debian:trixie-slim
RUN echo 'redmine redmine/instances/default/dbconfig-install boolean false' | debconf-set-selections \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends redmine redmine-pgsql \
 && printf 'production:\n  adapter: postgresql\n' >/etc/redmine/default/database.yml \
 && rm -rf /var/lib/apt/lists/*
ENV RAILS_ENV=production SECRET_KEY_BASE_DUMMY=1
WORKDIR /usr/share/redmine
COPY use.rb /
CMD ["bin/rails", "runner", "/use.rb"]

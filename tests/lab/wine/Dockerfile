FROM debian:trixie-slim
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends wine wine64 socat \
 && rm -rf /var/lib/apt/lists/*
ENV WINEDEBUG=-all LANG=C.UTF-8 DOTNET_EnableWriteXorExecute=0
# Without the overrides, Wine offers to download Mono and Gecko.
RUN WINEDLLOVERRIDES=mscoree,mshtml= wineboot --init && wineserver --wait
# SCRAM needs PBKDF2, and Wine has only the function that .NET 10 uses on Windows 7. With .NET 11, this setting is not sufficient.
RUN winecfg -v win7 && wineserver --wait

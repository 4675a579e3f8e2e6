# The build context is the output of 'dotnet publish --self-contained'. See README.md.
FROM debian:trixie-slim
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl libicu76 && rm -rf /var/lib/apt/lists/*
WORKDIR /app
COPY . .
RUN ln -s "$(basename ./*.runtimeconfig.json .runtimeconfig.json)" .start
# The client connects through the application network if DOTNET_RUNNING_IN_CONTAINER is set.
ENV ASPNETCORE_HTTP_PORTS=8080 DOTNET_RUNNING_IN_CONTAINER=true
USER nobody
# Any response passes. A check of /health would make Swarm restart the application during a failover.
HEALTHCHECK --interval=5s --start-period=2m CMD curl --silent --output /dev/null http://127.0.0.1:8080/
ENTRYPOINT ["/app/.start"]

# One image for every service. Its arguments are those of `kvstore`, or the path of a script for Node.js:
#   docker run --publish 127.0.0.1:8080:8080 --env KVSTORE_ISOLATED_NETWORK=true --volume kvstore:/data kvstore start
# Without arguments it is one durable node on the container's 127.0.0.1. Data belongs into the volume /data.

# Picks out the package files, so that the layer of `npm ci` stays cached when only sources change.
FROM node:26-slim AS manifests
WORKDIR /app
COPY . .
RUN mkdir /manifests && cp --parents package.json package-lock.json */*/package.json libs/*/*/package.json /manifests \
    && chmod -R u=rwX,go=rX /manifests

FROM node:26-slim AS build
WORKDIR /app
COPY --from=manifests /manifests ./
# Without install scripts, because `prepare` needs the sources.
RUN npm ci --ignore-scripts
COPY . .
RUN node scripts/bundle.mjs && node scripts/build-example.mjs dist/package/examples
# The modes of a checkout depend on its umask, so they are set here: every user may read, and only root may write.
RUN cp -r --parents LICENSE deploy docs scripts/compose* dist/package \
    && chmod -R u=rwX,go=rX dist/package \
    && install -D deploy/image/kvstore.sh /out/kvstore \
    && install deploy/image/entrypoint.sh /out/kvstore-entrypoint \
    && install deploy/image/healthcheck.sh /out/kvstore-healthcheck

# It has the bundles and the files that they read, and no node_modules.
FROM node:26-slim
WORKDIR /app
ENV NODE_ENV=production KV_IMAGE=true
COPY --from=build /app/dist/package ./
COPY --from=build /out /usr/local/bin/
# Empty volumes take over these owners. The group root lets any user id write, as in `--user 1234:0` and on OpenShift.
RUN install -d -o node -g root -m 770 /data /secrets /backups /var/log/kvstore
USER node
ENV KVSTORE_DATA_DIR=/data
# glibc reuses the buffers of log entries, and returns larger ones to the system.
ENV MALLOC_MMAP_THRESHOLD_=1048576 MALLOC_TRIM_THRESHOLD_=16777216 MALLOC_ARENA_MAX=2
# A stalled disk can block all four default threads, which logins and compression need too.
ENV UV_THREADPOOL_SIZE=8
# HTTP (REST, GraphQL and the console), gRPC and metrics.
EXPOSE 8080 9090 2112
HEALTHCHECK --interval=10s --timeout=5s --start-period=5m CMD ["kvstore-healthcheck"]
ENTRYPOINT ["kvstore-entrypoint"]
CMD ["dist/standalone/main.js"]

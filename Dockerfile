# One image for every service; the command chooses the app:
#   docker run … kvstore apps/gateway/dist/main.js
# Without a command it is one durable node. Data belongs into the volume /data.

# Picks out the package files, so that the layer of `npm ci` stays cached when only sources change.
FROM node:24-slim AS manifests
WORKDIR /app
COPY . .
RUN mkdir /manifests && cp --parents package.json package-lock.json */*/package.json /manifests

FROM node:24-slim AS build
WORKDIR /app
COPY --from=manifests /manifests ./
# Without install scripts: the only one that matters fetches Node.js, which the image has.
RUN npm ci --ignore-scripts
COPY . .
RUN node scripts/bundle.mjs && node scripts/build-example.mjs dist/examples

# It has the bundles and the files that they read, and no node_modules.
FROM node:24-slim
WORKDIR /app
ENV NODE_ENV=production
COPY --from=build /app/dist/package ./
COPY --from=build /app/dist/examples examples
COPY deploy deploy
COPY docs docs
COPY scripts/compose-init.ts scripts/
COPY scripts/compose-secrets.ts scripts/
COPY scripts/compose-settings.ts scripts/
RUN for app in standalone node consensus storage gateway recover backup operator; do \
      mkdir -p apps/$app && ln -s ../../dist/$app apps/$app/dist; \
    done
RUN printf '#!/bin/sh\nexec node /app/dist/cli/main.js "$@"\n' > /usr/local/bin/kvstore && chmod 755 /usr/local/bin/kvstore
# Empty volumes take over these owners.
RUN for folder in /data /secrets /backups /var/log/kvstore; do install -d -o node -g node -m 700 $folder; done
USER node
ENV KVSTORE_DATA_DIR=/data
# Otherwise glibc keeps the holes between large buffers.
ENV MALLOC_MMAP_THRESHOLD_=40960 MALLOC_ARENA_MAX=2
# HTTP (REST, GraphQL and the console), gRPC and metrics.
EXPOSE 8080 9090 2112
ENTRYPOINT ["node"]
CMD ["apps/standalone/dist/main.js"]

# One image for every service; docker-compose.yml says which one a container runs.
# The base is any Debian-like image with Node.js 20.19+ or 22.12+. Without a registry: scripts/build-base.sh, then
# `BASE_IMAGE=kubelab/base docker compose up --build`.
ARG BASE_IMAGE=node:22-bookworm-slim

# Files that say which packages to install. They change seldom: a change of the sources installs nothing again.
FROM ${BASE_IMAGE} AS packages
WORKDIR /sources
COPY . .
RUN mkdir /packages \
  && cp --parents package-lock.json .npmrc scripts/install.mjs scripts/prepare.mjs $(find . -name package.json) /packages

# Compiles. Nothing of this stage but /out comes into the image.
FROM ${BASE_IMAGE} AS build
WORKDIR /kubelab
COPY --from=packages /packages ./
RUN node scripts/install.mjs
COPY . .
RUN node scripts/build/image.mjs /out

# The system that components and pods run on. `ip` gives pods and Services their addresses, and `runc` runs containers. `nft` lets pods
# reach other networks, enforces NetworkPolicies, and serves Services with `--proxy-mode nftables`, for which `conntrack` ends UDP flows.
# A base that has these programs needs no network. The symbols of Node.js are only for its debuggers.
FROM ${BASE_IMAGE} AS system
RUN if ! { command -v ip && command -v runc && command -v nft && command -v conntrack; } >/dev/null; then \
    apt-get update && apt-get install -y --no-install-recommends iproute2 runc nftables conntrack binutils \
    && strip --strip-unneeded -o /tmp/node "$(node -p process.execPath)" && mv /tmp/node "$(node -p process.execPath)" \
    && apt-get purge -y --auto-remove binutils; \
  fi
# The slim images have no certificate authorities besides those inside of Node.js.
RUN [ -s /etc/ssl/certs/ca-certificates.crt ] \
  || { mkdir -p /etc/ssl/certs && node -p 'tls.rootCertificates.join("\n")' >/etc/ssl/certs/ca-certificates.crt; }
RUN rm -rf /kubelab /opt/yarn* /usr/lib/*/gconv /usr/local/include /usr/local/lib/node_modules /usr/local/share/doc /usr/local/share/man \
    /usr/share/doc /usr/share/info /usr/share/locale /usr/share/man /var/cache/apt /var/cache/debconf /var/lib/apt/lists /var/log/* \
  && find /usr/local/bin -xtype l -delete
# Docker copies this folder into the new volume `state`. The command line mounts that read-only, with another volume at this place.
RUN mkdir -p /state/pki

# Removed files stay in the lower layers, so the image is a copy of the result.
FROM scratch
COPY --from=system / /
COPY --from=build /out /kubelab
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
WORKDIR /kubelab
ENTRYPOINT ["./start"]

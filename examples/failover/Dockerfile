# The servers and client libraries of the database examples. README.md has the commands.
FROM debian:12-slim
ARG PACKAGES="patroni python3-etcd postgresql-15 etcd-server redis-server redis-sentinel python3-redis"
RUN apt-get update && apt-get install --yes --no-install-recommends $PACKAGES && rm -rf /var/lib/apt/lists/*
ENV PATH=/usr/lib/postgresql/15/bin:$PATH

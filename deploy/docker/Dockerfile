# The gateway as an image (docs/install/containers.md). It is built in the top folder of the sources, or with
# `--build-arg ORIGIN=release` in that of a release's archive.
ARG ORIGIN

FROM docker.io/library/rust:1.100-bookworm AS sources
WORKDIR /src
COPY . .
# For `--version`, if the sources have no .git.
ARG LYNCPIN_COMMIT
RUN cargo build --release --locked --no-default-features --features legacy-tls --bin lyncpin \
    && cp target/release/lyncpin /lyncpin

FROM scratch AS release
COPY bin/lyncpin /lyncpin

# Podman 4.3 would skip the first stage if the default stood at the ARG.
FROM ${ORIGIN:-sources} AS program

FROM docker.io/library/debian:bookworm-slim
# The public authorities verify Microsoft Teams, mail servers and other services on the Internet. Old Lync servers need OpenSSL.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates libssl3 \
    && rm -rf /var/lib/apt/lists/*
RUN useradd --system --uid 10001 --home-dir /var/lib/lyncpin --shell /usr/sbin/nologin lyncpin \
    && install -d -o lyncpin -g lyncpin -m 0700 /var/lib/lyncpin
COPY --from=program /lyncpin /usr/bin/lyncpin
# For C libraries. With an arena for each thread, glibc keeps memory that others cannot use.
ENV MALLOC_ARENA_MAX=2
USER 10001:10001
VOLUME /var/lib/lyncpin
EXPOSE 5065 7400 8443 8480
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/lyncpin"]
CMD ["serve", "--config", "/etc/lyncpin/lyncpin.toml"]

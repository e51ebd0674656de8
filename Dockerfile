# A static binary on an image without a shell.
FROM docker.io/library/rust:1.95-alpine AS build
RUN apk add --no-cache musl-dev
WORKDIR /source
COPY . .
RUN cargo build --profile dist --locked && .ci/licenses > LICENSES-THIRD-PARTY

FROM scratch
COPY --from=build /source/target/dist/quorate /quorate
COPY --from=build /source/LICENSE /source/LICENSES-THIRD-PARTY /licenses/
# For the sweeps of deploy/sweep.
COPY --from=build /source/simulations /simulations
USER 65532:65532
ENTRYPOINT ["/quorate"]

# A tag such as v1.2.3 publishes the package's tarball and the image, once CI has passed.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: ci
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Check that the tag names the package's version
        run: |
          version=$(jq -r .version package.json)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has version $version."
            exit 1
          fi
          echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}:$version" >> "$GITHUB_ENV"
      - name: Build the tarball
        run: |
          npm ci
          npm pack
          sha256sum kvstore-*.tgz > SHA256SUMS
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - name: Build the image for each processor, and store a key in it
        run: |
          for arch in amd64 arm64; do
            docker buildx build --platform "linux/$arch" --tag "kvstore:$arch" --load .
            docker run --detach --platform "linux/$arch" --name "$arch" "kvstore:$arch"
            timeout 300 sh -c "until docker exec $arch kvstore put greeting hello; do sleep 1; done"
            test "$(docker exec "$arch" kvstore get greeting)" = hello
          done
      - name: Publish both
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker buildx build --platform linux/amd64,linux/arm64 --tag "$IMAGE" --push .
          changelog=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md
          gh release create "$GITHUB_REF_NAME" kvstore-*.tgz SHA256SUMS --verify-tag \
            --notes "The image is \`$IMAGE\`. Read the [changelog]($changelog) before you upgrade."

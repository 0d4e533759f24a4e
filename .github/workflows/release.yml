# For a tag such as v1.2.3, makes a release with the packed file, and with the image for x86-64 and ARM64 as files for `docker load`.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash

jobs:
  package:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm pack
      - name: The tag names the version of the package
        run: ls "kubelab-${GITHUB_REF_NAME#v}.tgz"
      - uses: actions/upload-artifact@v7
        with:
          name: package
          path: kubelab-*.tgz

  image:
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker build --tag kubelab/kubelab .
      - run: docker run --rm kubelab/kubelab dist/kubelab.mjs --version
      - run: docker save kubelab/kubelab | gzip >kubelab-image-${{ matrix.architecture }}.tar.gz
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.architecture }}
          path: kubelab-image-*.tar.gz

  release:
    needs: [package, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes 'CHANGELOG.md lists the changes.' kubelab-*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

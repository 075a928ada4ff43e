name: release
# Pushing a tag such as v0.4.0 creates a GitHub release with the Debian packages, the
# source archive and page.html.
# This workflow has never been run, so a failure may be a bug in the workflow itself.
# tests/e2e/package/release.sh tests its last three commands, with a mock of gh.
on:
  push:
    tags: ['v*']
permissions:
  contents: write
jobs:
  publish:
    runs-on: ubuntu-latest
    container: debian:12 # the packages depend on this system's library versions
    steps:
      - run: apt-get update && apt-get install -y git gcc make dpkg-dev gh
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$PWD" # another user owns the checkout
      - run: make deps
      - name: the tag must be v and the number in cmd/common/version.h
        run: grep -F "VERSION_NUMBER \"${GITHUB_REF_NAME#v}\"" cmd/common/version.h
      - run: make deb dist page
      - run: >-
          gh release create "$GITHUB_REF_NAME" --notes 'CHANGELOG.md says what is new.'
          build/*.deb build/raftd-*.tar.gz build/page.html
        env:
          GH_TOKEN: ${{ github.token }}

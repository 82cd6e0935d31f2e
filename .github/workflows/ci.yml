name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        # 3.13.5 is Debian 13's. It stores attributes unlike later patch releases.
        python: ["3.11", "3.12", "3.13.5", "3.13", "3.14"]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: ${{ matrix.python }}
          cache: pip
          cache-dependency-path: constraints.txt
      - run: .ci/run

  slow:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
      # The packaging tests install the wheel on each of these. The last one runs the suite.
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.14
            3.13
            3.12
            3.11
          cache: pip
          cache-dependency-path: constraints.txt
      - run: .ci/run slow

  install:
    if: github.event_name != 'schedule'
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.12"
      - run: python -m pip wheel --no-deps --wheel-dir dist .
      - run: python -m pip install --constraint constraints.txt dist/*.whl
      - name: Run the README's commands outside the checkout
        working-directory: ${{ runner.temp }}
        run: |
          tr -d '\r' < "$GITHUB_WORKSPACE/README.md" > README.md
          sed -n '/^```yaml my-design.yaml/,/^```$/p' README.md | grep -v '^```' > my-design.yaml
          sed -n '/^```sh$/,/^```$/p' README.md | grep '^sengu ' > commands.sh
          bash -ex commands.sh

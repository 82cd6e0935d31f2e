# Every target installs what it needs into .venv; a fresh machine needs make and Python 3.15 or later.
# To choose the interpreter: make test PYTHON=/path/to/python3.15

CAN_RUN := import sys; sys.exit(sys.version_info < (3, 15))

ifndef PYTHON
PYTHON := $(shell for p in python3 python3.15; do \
	if $$p -c '$(CAN_RUN)' >/dev/null 2>&1; then echo $$p; break; fi; done)
endif

BIN := .venv/bin

# Python compiles a module when it is first imported; pip would compile all of them.
# Without a wheel for a new Python, pip would build these libraries for a long time, and mostly fail.
PINS := constraints.txt
INSTALL := $(BIN)/pip install -q --no-compile --only-binary numpy,scipy,pandas,pyarrow,matplotlib,pydantic-core \
	$(if $(PINS),-c $(PINS)) -e
EXPLAIN_FAILURE = { \
	echo "The installation failed with $$($(BIN)/python --version); the message of pip is above." >&2; \
	echo "The pinned versions support Python 3.15. With a newer Python, run make clean, and then" >&2; \
	echo "  make $(MAKECMDGOALS) PYTHON=python3.15   (the tested Python), or" >&2; \
	echo "  make $(MAKECMDGOALS) PINS=               (the newest libraries, which are untested)" >&2; \
	exit 1; }

# Figures are written to files, also on machines without a display.
export MPLBACKEND := Agg
# Processes do the parallel work. BLAS threads only compete with them: on a busy machine two tests
# with many small matrices took 124 s, and 23 s with one thread.
export OPENBLAS_NUM_THREADS := 1
# Container images often turn the bytecode cache off. The tests start hundreds of processes, and
# each would spend a third of a second compiling the project.
unexport PYTHONDONTWRITEBYTECODE

.DELETE_ON_ERROR:
.PHONY: help demo notebooks lint check test long tiers slow coverage validate campaign exact repetitions \
	bench bench-peers docs clean

help:
	@sed -n 's/^\([a-z-]*\):.*## /\1|/p' Makefile | awk -F'|' '{ printf "make %-12s %s\n", $$1, $$2 }'

demo: .venv/.sengu ## a first result: downtime, its cause and a fix
	@$(BIN)/sengu demo

# With the Agg backend, a notebook would not show the figures of pandas and pyplot.
# In a container the user is often root; the server still needs its token, and listens on loopback only.
notebooks: .venv/.lab ## open the notebooks in JupyterLab; its options: JUPYTER="--no-browser --port 8890"
	@env -u MPLBACKEND PATH="$(CURDIR)/$(BIN):$$PATH" jupyter lab --ip 127.0.0.1 --allow-root \
		--LabApp.default_url=/lab/tree/notebooks/00-first-steps.ipynb $(JUPYTER)

lint: .venv/.dev ## style, types and import contracts
	@test -d sengu/sim || { \
		echo "sengu/sim is not a symbolic link. sengu and pytest work without the links in sengu/;" >&2; \
		echo "mypy and import-linter do not. To restore them (Windows: in Developer Mode):" >&2; \
		echo "  git config core.symlinks true && git checkout -- sengu" >&2; \
		exit 1; }
	$(BIN)/ruff check
	$(BIN)/ruff format --check
	DENO_NO_UPDATE_CHECK=1 $(BIN)/deno lint -q experiments/commands/board
	DENO_NO_UPDATE_CHECK=1 $(BIN)/deno fmt -q --check --line-width 100 --ignore=experiments/commands/board/page/index.html experiments/commands/board/page
	$(BIN)/mypy
	$(BIN)/lint-imports --no-logo
	$(BIN)/lint-imports --no-logo tests/project/circles.toml

ALWAYS := tests/project/test_source.py tests/project/test_architecture.py tests/project/test_docs.py \
	tests/experiments/api/test_public_names.py

check: lint ## lint, and the tests of what changed since the main branch
	$(BIN)/pytest -m "not slow" $(ALWAYS) $$($(BIN)/python -m tests.support.nearest)

test: .venv/.test ## the quick tests, and one small run of each command
	$(BIN)/pytest -m "not slow and not long" --durations=10 --durations-min=3

long: .venv/.test ## the tests that take longer; CI runs test, lint and long on every merge
	$(BIN)/pytest -m long --durations=25

# The second pass finds the tests that were quick only because a long test had filled a cache.
tiers: .venv/.test ## run the quick and the long tests, and rewrite tests/long_tests.txt from their times
	$(BIN)/pytest -m "not slow" --record-tiers --cache-clear --durations=25
	$(BIN)/pytest -m "not slow and not long" --record-tiers --durations=10

slow: .venv/.test ## the slow tests; CI runs them every night
	$(BIN)/pytest -m "slow and not campaign" --durations=25

coverage: .venv/.dev ## branch coverage, written to htmlcov/; for a subset: TESTS=tests/sim
	$(BIN)/coverage erase
	$(BIN)/coverage run -m pytest -m "not slow" $(TESTS)
	$(BIN)/coverage combine -q
	$(BIN)/coverage html
	$(BIN)/coverage report

INTERVALS := downtime stopping differences decisions unknown_rates

validate: .venv/.dev ## models against measurements, and the coverage of confidence intervals (hours)
	$(BIN)/python -m tests.validation
	for name in $(INTERVALS); do $(BIN)/python -m tests.validation.coverage.$$name || exit; done

campaign: .venv/.dev $(if $(CAMPAIGN),,exact repetitions) ## each shortcut against its slow path, on generated designs (hours); a part: CAMPAIGN="restored --designs 20"
	$(BIN)/python -m tests.validation.campaign $(CAMPAIGN)

exact: .venv/.test ## a part of the campaign: overlapping faults against their closed forms (over an hour)
	$(BIN)/python -m tests.validation.campaign.exact

repetitions: .venv/.test ## a part of the campaign: slow tests with their remaining seeds
	$(BIN)/pytest -m campaign --durations=25

BENCHMARKS := annual speed scaling size memory reading decisions answers parallel

bench: .venv/.dev ## speed on this machine (hours); one benchmark: BENCHMARKS=speed
	@for name in $(BENCHMARKS); do $(BIN)/python -m tests.benchmarks.$$name || exit; done

bench-peers: .venv-peers/.installed ## the same problem in sengu and in other simulators
	@.venv-peers/bin/python -m tests.benchmarks.peers.table

docs: .venv/.dev ## regenerate the reference; pages with simulated results: PAGES="readme tutorial"
	$(BIN)/python -m docs.writers $(PAGES)

clean: ## remove .venv, caches and output
	rm -rf .venv .venv-peers build dist *.egg-info demo-output .mypy_cache .ruff_cache .pytest_cache \
		.import_linter_cache .hypothesis .coverage .coverage.* htmlcov
	find sim models experiments sengu tests docs -name __pycache__ -type d -prune -exec rm -rf {} +

.venv/.sengu: pyproject.toml constraints.txt
	@$(or $(PYTHON),false) -c '$(CAN_RUN)' || { \
		echo "sengu needs Python 3.15 or later; found: $$($(or $(PYTHON),python3) --version 2>&1)." >&2; \
		echo "Install one, or name it: make $(MAKECMDGOALS) PYTHON=/path/to/python3.15" >&2; \
		exit 1; }
	@echo "Installing sengu into .venv ..."
	@$(PYTHON) -m venv .venv
	@$(INSTALL) . || $(EXPLAIN_FAILURE)
	@touch $@

.venv/.test: .venv/.sengu
	@echo "Installing the test tools into .venv ..."
	@$(INSTALL) ".[test]" || $(EXPLAIN_FAILURE)
	@touch $@

.venv/.dev: .venv/.test
	@echo "Installing the development tools into .venv ..."
	@$(INSTALL) ".[dev]" || $(EXPLAIN_FAILURE)
	@touch $@

.venv/.lab: .venv/.sengu
	@echo "Installing JupyterLab into .venv ..."
	@$(INSTALL) ".[lab]" || $(EXPLAIN_FAILURE)
	@touch $@

# The other simulators have their own dependencies, so they get a separate environment.
.venv-peers/.installed: pyproject.toml tests/benchmarks/peers/requirements.txt
	$(PYTHON) -m venv .venv-peers
	.venv-peers/bin/pip install -q -e . -r tests/benchmarks/peers/requirements.txt
	@touch $@

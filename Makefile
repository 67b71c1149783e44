# Each target first installs what it needs (scripts/setup.sh).

SHELL := /bin/bash
.DEFAULT_GOAL := help
.PHONY: help run cluster test lint browser-test system-test long-test bench screenshots fix setup setup-node clean
.PHONY: package portable gpu-kit image wheel cold-build release-check release

# scripts/setup.sh installs Node.js there if the system has no suitable version.
export PATH := $(CURDIR)/target/tools/node-bin:$(PATH)
CONTAINER_ENGINE ?= $(firstword $(shell command -v podman docker buildah))
WITH_TOOLS := PATH="$(CURDIR)/target/tools/bin:$$PATH"
RUNNER := node tests/run.mjs --only '$(ONLY)' --args '$(ARGS)'

help: ## List the targets
	@sed -nE 's/^([a-z-]+):.*## /  make \1\t/p' Makefile | expand -t 22
	@echo
	@echo "  ONLY=name selects a test or benchmark; an unknown name lists the valid ones."
	@echo "  For browser tests, system tests, long tests and benchmarks, ARGS=\"...\" passes arguments"
	@echo "  and REELMESH=path uses an existing binary."
	@echo "  For long tests, CHANGED=REV selects those that the changes since a Git revision affect,"
	@echo "  SIZE=short or SIZE=full sets their size, and LIST=1 only lists them."

run: ## Build and start a node at http://127.0.0.1:8080, with a sample video
	@scripts/setup.sh run
	@binary=$$(scripts/build.sh debug) && exec scripts/run.sh "$$binary"

cluster: ## Build and start three nodes in two sites on this machine
	@scripts/setup.sh run
	@binary=$$(scripts/build.sh debug) && exec scripts/cluster.sh "$$binary"

test: ## Run the Rust and web UI tests (ONLY=web, rust, openapi, runner or a crate)
	@scripts/test.sh $(ONLY)

lint: ## Check formatting, lints, types and licences (ONLY=scripts, web, rust, advisories or workflows)
	@scripts/lint.sh $(ONLY)

browser-test: ## Test the web UI in a browser against real nodes (web/e2e)
	@scripts/browser-test.sh $(ONLY) $(ARGS)

system-test: ## Test the binary with real clusters, proxies and clients (tests/system)
	@$(WITH_TOOLS) $(RUNNER) tests/system --jobs 3 --minutes 15

long-test: ## Run the tests that are too slow for CI; all of them take hours (tests/system/long)
	$(if $(filter command,$(origin CHANGED)),$(if $(CHANGED),,$(error CHANGED is empty; name a Git revision)))
	@$(WITH_TOOLS) $(RUNNER) tests/system/long --recursive --minutes 180 --speed-limits \
		--changed '$(CHANGED)' --size '$(SIZE)' $(if $(LIST),--list)

bench: ## Measure the figures in docs/internals/performance.md (bench/scripts)
	@REELMESH_TEST_SHARED_MACHINE=0 $(RUNNER) bench/scripts --recursive --minutes 120

screenshots: ## Regenerate the images in docs/images (CLIP=file uses your copy of the footage)
	@scripts/setup.sh run web test $(if $(CLIP),,footage-sources)
	@binary=$$(scripts/build.sh debug) && REELMESH=$$binary \
		node web/e2e/screens.mjs docs/images $(ONLY) --clip '$(or $(CLIP),target/footage/bunny.mp4)'

package: ## Build the .deb and .rpm packages in target/package
	@scripts/setup.sh run web package-build
	@binary=$$(scripts/build.sh release) && rm -rf target/package && \
		scripts/package.sh "$$binary" "$$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)"

portable: ## Build a worker with its own GStreamer in target/portable, for render farms
	@scripts/setup.sh run web conda
	@binary=$$(scripts/build.sh release) && rm -rf target/portable && scripts/portable.sh "$$binary" target/portable

gpu-kit: ## Build a folder in target/gpu-kit that tests and measures an NVIDIA GPU on any machine
	@scripts/setup.sh run web conda
	@binary=$$(scripts/build.sh release) && rm -rf target/gpu-kit && scripts/portable.sh --gpu-kit "$$binary" target/gpu-kit

image: ## Build the container image, with Podman, Docker or Buildah (CONTAINER_ENGINE=name selects one)
	$(if $(CONTAINER_ENGINE),,$(error Building the image needs Podman, Docker or Buildah))
	$(CONTAINER_ENGINE) build --tag reelmesh --file packaging/Containerfile \
		--build-arg REELMESH_COMMIT=$$(git rev-parse --short=8 HEAD) .

wheel: ## Build the Python client's wheel in target/wheel
	@scripts/setup.sh python
	@rm -rf target/wheel
	target/python/bin/pip wheel --quiet --no-deps --wheel-dir target/wheel ./clients/python

cold-build: ## As root, try make run, test and package in an empty Debian 12 and 13; takes hours (ONLY=12 or 13)
	@scripts/setup.sh cold-build
	@for version in $(or $(ONLY),12 13); do tests/cold-build.sh $$version $(ARGS) || exit; done

release-check: ## Run every long test at its short size with one binary; resumes, and takes about 180 minutes
	@$(WITH_TOOLS) node tests/run-release-check.mjs $(if $(LIST),--status,--only '$(ONLY)' --jobs $(or $(JOBS),1))

release: ## Build and tag a release after its check: make release VERSION=1.2.0 [DRY_RUN=1]
	@scripts/release.sh $(if $(DRY_RUN),--dry-run) "$(VERSION)"

fix: ## Format all code
	@scripts/setup.sh web python
	cargo fmt --all
	cd web && npm run --silent format
	scripts/lint.sh --fix

setup: ## Install what `make run`, `make test` and `make lint` need
	@scripts/setup.sh run web test gpu python nextest linters

system-test long-test bench release-check release: setup-node
setup-node:
	@scripts/setup.sh node

clean: ## Remove build output and installed tools (keeps ./data)
	rm -rf target web/dist web/node_modules

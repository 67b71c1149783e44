# What a person types. Everything that is missing is installed and named first.

SHELL := /bin/bash
.DEFAULT_GOAL := help

WEB_SOURCES := $(shell find web monitoring/alerts.json -type f -not -path 'web/node_modules/*' -not -path 'web/dist/*' 2>/dev/null)
RUST_SOURCES := $(shell find protocol catalog coordinator media pixels prores sound worker transport node bench xtask -name '*.rs' -o -name 'Cargo.toml' 2>/dev/null)

.PHONY: help
help: ## Say what there is
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /  make \1\t/' | expand -t 26

.PHONY: run
run: quick ## Build, start one node at http://127.0.0.1:8080, put a reel into an empty library
	@scripts/run.sh target/release/reelmesh

.PHONY: cluster
cluster: quick ## Build, start three nodes on loopback, in two sites
	@scripts/cluster.sh target/release/reelmesh

# Takes half the time of a release build; the documents name the program by the path of that one.
.PHONY: quick
quick: setup web/dist/index.html
	cargo build --profile quick --locked --package reelmesh
	@mkdir -p target/release && ln -f target/quick/reelmesh target/release/reelmesh

.PHONY: test
test: setup-test ## Check formatting, lints, Rust and the page; what passed is not run again until it changes
	@scripts/test.sh

target/web-checked: $(WEB_SOURCES) web/node_modules/.package-lock.json
	cd web && npm run --silent format:check && npm run --silent types:check && npm run --silent typecheck && npm run --silent lint && npm run --silent test
	@$(MAKE) --no-print-directory web/dist/index.html
	cd web && npm run --silent size
	@mkdir -p target && touch $@

.PHONY: system-test
system-test: setup-test web/dist/index.html ## Test the real program with browsers, proxies and clusters
	@scripts/system-test.sh

.PHONY: soak
soak: ## Run every long check in turn, for hours, and name those that failed (TARGETS="cdn-test stories")
	@scripts/soak.sh

.PHONY: pages-test
pages-test: setup-test web/node_modules/.package-lock.json ## Open every page with mock data in a browser, accessibility checked
	cd web && npm run --silent e2e:mock

.PHONY: bench
bench: setup-bench web/dist/index.html ## Print the figures that the documents quote; takes an hour (OLDER=path starts an older program beside it)
	cargo build --release --locked --package reelmesh --package bench --bins --examples
	@scripts/bench.sh

.PHONY: bench-against
bench-against: setup web/dist/index.html ## Compare this program with an OLDER one, figure by figure: make bench-against OLDER=path CLIP=file
	cargo build --release --locked --package reelmesh
	@node scripts/bench-against.mjs target/release/reelmesh $(OLDER) $(CLIP)

.PHONY: memory-test
memory-test: setup web/dist/index.html ## Upload, watch and delete short films for an hour; look whether the node's memory levels off
	cargo build --release --locked --package reelmesh
	@node scripts/memory-test.mjs target/release/reelmesh

.PHONY: bench-links
bench-links: ## Measure uploads over emulated links beside TCP (needs root)
	cargo build --release --locked --package reelmesh --package bench
	@target/release/links
	@target/release/links loopback target/release/reelmesh

.PHONY: kill-test
kill-test: setup web/dist/index.html ## Kill the node 50 times while it uploads and renders; look for losses
	cargo build --release --locked --package reelmesh
	@node scripts/kill-test.mjs target/release/reelmesh

.PHONY: fuzz-test
fuzz-test: setup-test web/dist/index.html ## Send a thousand damaged files of every kind to a node; look whether it minds
	cargo build --release --locked --package reelmesh
	cargo test --locked --package worker --test media every_kind_of_file
	@node scripts/fuzz-test.mjs target/release/reelmesh target/tmp/media

.PHONY: damage-test
damage-test: setup-test web/dist/index.html ## Upload broken films and damage an original; look whether the rest goes on
	cargo build --locked --package reelmesh
	@node scripts/damage-test.mjs target/debug/reelmesh

.PHONY: upgrade-test
upgrade-test: setup web/dist/index.html ## Replace an OLDER program in a running cluster, node by node: make upgrade-test OLDER=path CLIP=file
	cargo build --release --locked --package reelmesh
	@node scripts/upgrade-test.mjs target/release/reelmesh $(OLDER) $(CLIP)

.PHONY: restart-test
restart-test: setup web/dist/index.html ## Replace the program of running nodes on disk: the cluster restarts them one by one (CLIP=file)
	cargo build --release --locked --package reelmesh
	@node scripts/restart-test.mjs target/release/reelmesh $(CLIP)

.PHONY: acceptance
acceptance: setup-test setup-bench ## Every kind of video that an editor meets, by every preset: each picture shows its number
	cargo test --locked --package worker --test media -- --ignored --nocapture the_whole_acceptance_set

.PHONY: films
films: setup-test ## Compare renders of 129 kinds of films with what ffmpeg reads in them, and of your own (FOLDER=path SEEDS=0..500)
	cargo test --locked --package worker --test media -- --exact --ignored --nocapture films::all_films_are_rendered_as_ffmpeg_reads_them
	$(if $(SEEDS),REELMESH_SEEDS=$(SEEDS) cargo test --locked --package worker --test media -- --exact --nocapture films::random_films_are_rendered_as_ffmpeg_reads_them)
	$(if $(FOLDER),REELMESH_FILMS=$(abspath $(FOLDER)) cargo test --locked --package worker --test media -- --exact --ignored --nocapture films::films_of_a_folder_are_rendered_as_ffmpeg_reads_them)

.PHONY: early-test
early-test: setup-test web/dist/index.html ## Watch a film in a browser while its upload is under way
	cargo build --locked --package reelmesh
	@node scripts/early-test.mjs target/debug/reelmesh

.PHONY: parts-test
parts-test: setup-test web/dist/index.html ## Render a film on three nodes of which one has it; count what the others fetch
	cargo build --locked --package reelmesh
	@node scripts/parts-test.mjs target/debug/reelmesh

.PHONY: farm-test
farm-test: setup-test web/dist/index.html ## Render on workers without a copy of the catalogue, and lose the leader
	cargo test --locked --package coordinator --test simulation -- --ignored --nocapture a_million_jobs
	cargo build --locked --package reelmesh
	@node scripts/farm-test.mjs target/debug/reelmesh

.PHONY: dailies-test
dailies-test: setup-test web/dist/index.html ## Drop a card at one of two sites; look whether both get its edit proxies (root)
	cargo build --locked --package reelmesh
	@node scripts/dailies-test.mjs target/debug/reelmesh

.PHONY: synced-sound-test
synced-sound-test: setup-test web/dist/index.html ## Look for the videos of recordings, and listen whether they are in step
	cargo build --locked --package reelmesh
	@node scripts/synced-sound-test.mjs target/debug/reelmesh

.PHONY: in-place-test
in-place-test: setup-test web/dist/index.html ## Take 100,000 files of a storage where they lie, restart, and move a part of them
	cargo build --locked --package reelmesh
	@node scripts/in-place-test.mjs target/debug/reelmesh

.PHONY: recut-test
recut-test: setup-test ## Cut real footage anew, and look whether notes land on the right pictures
	@scripts/footage.sh target/footage
	cargo test --locked --package pixels --test recut -- --ignored --nocapture

.PHONY: takes-test
takes-test: setup-test ## Look for 100 videos in sound that was recorded apart, by what both heard
	@scripts/takes.sh target/takes
	cargo test --locked --package sound --test takes -- --ignored --nocapture --test-threads 1

.PHONY: references-test
references-test: setup-references ## Compare exports, cut lists, hash lists and LUTs with OpenTimelineIO, ascmhl and OpenColorIO
	@scripts/references-test.sh

.PHONY: fault-test
fault-test: setup-test setup-bench setup-faults web/dist/index.html ## Break three real nodes in every way while writers write; look for losses (root)
	cargo build --release --locked --package reelmesh
	@scripts/footage.sh target/footage
	@node scripts/fault-test.mjs target/release/reelmesh --clip target/footage/bunny.mp4

.PHONY: simulate
simulate: ## Run simulated clusters, seed after seed, until one goes wrong (FIRST=0 COUNT=100000)
	SIMULATION_SEEDS=$(or $(FIRST),0)..$$(($(or $(FIRST),0) + $(or $(COUNT),100000))) \
	  cargo test --release --locked --package coordinator --test simulation whatever -- --nocapture

.PHONY: fuzz
fuzz: ## Throw a million hostile inputs at every decoder that a client can reach (PROPTEST_CASES)
	PROPTEST_CASES=$${PROPTEST_CASES:-1000000} cargo test --locked --release --package protocol --lib fuzz
	PROPTEST_CASES=$${PROPTEST_CASES:-1000000} cargo test --locked --release --package reelmesh --lib http::fuzz

.PHONY: clients-test
clients-test: setup-clients web/dist/index.html ## Let tus-js-client, Uppy and tuspy upload, as they are published
	cargo build --locked --package reelmesh
	@node scripts/clients-test.mjs target/debug/reelmesh

.PHONY: store-test
store-test: setup ## Publish into real S3 and Azure servers, each killed in the middle
	@scripts/store-test.sh

.PHONY: bucket-test
bucket-test: setup-test web/dist/index.html ## Render the videos of an S3 bucket that somebody else fills, and count what is read
	cargo build --locked --package reelmesh
	@scripts/store-test.sh --only-install moto
	@node scripts/bucket-test.mjs target/debug/reelmesh

.PHONY: crawl-test
crawl-test: setup web/dist/index.html ## Look every second, through all faults, for a playlist that names what is not there (MINUTES=5)
	cargo build --release --locked --package reelmesh
	@scripts/store-test.sh --only-install s3s
	@node scripts/crawl-test.mjs target/release/reelmesh --minutes $(or $(MINUTES),5)

.PHONY: upload-kill-test
upload-kill-test: setup web/dist/index.html ## Kill client, node and both 500 times while files are uploaded; count losses and what is sent twice
	cargo build --release --locked --package reelmesh
	@node scripts/upload-kill-test.mjs target/release/reelmesh

.PHONY: elsewhere-test
elsewhere-test: setup-test web/dist/index.html ## Kill the node that takes an upload for good; by command and in a browser it goes on at another
	cargo build --release --locked --package reelmesh
	@node scripts/elsewhere-test.mjs target/release/reelmesh

.PHONY: roam-test
roam-test: setup web/dist/index.html ## Take the network away for a minute during an upload, and change the client's address (root)
	cargo build --release --locked --package reelmesh
	@node scripts/roam-test.mjs target/release/reelmesh

.PHONY: stories
stories: setup-test setup-bench web/dist/index.html ## An editor's day by keyboard and an admin's night, in a browser, on three nodes (CLIPS=30)
	cargo build --release --locked --package reelmesh
	@node web/e2e/stories.mjs target/release/reelmesh

.PHONY: review-test
review-test: setup-browsers web/dist/index.html ## Review a take in Chromium and in Firefox, by keyboard and by mouse, at a person's pace
	cargo build --release --locked --package reelmesh
	@node web/e2e/review.mjs target/release/reelmesh

.PHONY: cdn-test
cdn-test: setup-cdn web/dist/index.html ## Run nginx and Varnish in front of a node, with a signed path and without
	cargo build --locked --package reelmesh
	@scripts/store-test.sh --only-install azurite moto
	@node scripts/cdn-test.mjs target/debug/reelmesh

.PHONY: proxy-test
proxy-test: setup-proxy web/dist/index.html ## Open the page behind nginx, Caddy, haproxy and keepalived: upload, hear, change, play; and a node dies
	cargo build --release --locked --package reelmesh
	@node scripts/proxy-test.mjs target/release/reelmesh

.PHONY: monitoring-test
monitoring-test: setup-monitoring web/dist/index.html ## Break a small cluster in several ways, and look whether Prometheus alerts
	cargo build --locked --package reelmesh
	@node scripts/monitoring-test.mjs target/debug/reelmesh

.PHONY: players-test
players-test: setup-players web/dist/index.html ## Let hls.js, Shaka, GStreamer and ffmpeg play, seek, switch, and watch a video that is still rendered
	cargo build --release --locked --package reelmesh
	@node scripts/players-test.mjs target/release/reelmesh

.PHONY: package
package: setup-package web/dist/index.html ## Build the .deb and the .rpm in target/package
	cargo build --release --locked --package reelmesh
	@rm -rf target/package
	@scripts/package.sh target/release/reelmesh "$$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)"

.PHONY: package-test
package-test: package ## Install, start, upgrade and remove the package in an empty Debian 12 and 13 (root)
	@scripts/package-test.sh target/package/*.deb

.PHONY: release
release: ## Build all files of a release and tag it: make release VERSION=0.2.0 (DRY_RUN=1)
	@scripts/release.sh $(if $(DRY_RUN),--dry-run) "$(VERSION)"

.PHONY: setup setup-test setup-bench setup-browsers setup-faults setup-cdn setup-proxy setup-players setup-clients setup-monitoring setup-references setup-package
setup: ## Install what `make run` needs
	@scripts/setup.sh run
setup-test: ## Install what `make test` needs
	@scripts/setup.sh run test monitoring python
setup-browsers: ## Install what `make review-test` needs
	@scripts/setup.sh run browsers
setup-faults: ## Install what `make fault-test` needs beside
	@scripts/setup.sh run faults
setup-cdn: ## Install what `make cdn-test` needs
	@scripts/setup.sh run cdn
setup-proxy: ## Install what `make proxy-test` needs
	@scripts/setup.sh run proxy
setup-players: ## Install what `make players-test` needs
	@scripts/setup.sh run players
setup-bench: ## Install what `make bench` needs
	@scripts/setup.sh run bench
setup-monitoring: ## Install what `make monitoring-test` needs
	@scripts/setup.sh run monitoring
setup-clients: ## Install what `make clients-test` needs
	@scripts/setup.sh run test clients

setup-references: ## Install what `make references-test` needs
	@scripts/setup.sh references
setup-package: ## Install what `make package` and `make package-test` need
	@scripts/setup.sh run package

.PHONY: web
web: web/dist/index.html ## Build the page

web/node_modules/.package-lock.json: web/package.json web/package-lock.json
	cd web && npm ci --no-audit --no-fund

# The page is compiled into the program: a new build of it must reach the compiler.
web/dist/index.html: web/node_modules/.package-lock.json $(WEB_SOURCES)
	cd web && npm run --silent build
	touch web/dist/index.html node/src/http/ui.rs

.PHONY: fix
fix: ## Format everything
	cargo fmt --all
	[ ! -x target/python/bin/ruff ] || target/python/bin/ruff format scripts/python
	cd web && npm run --silent format

.PHONY: clean
clean: ## Remove what was built (not ./data)
	rm -rf target web/dist web/node_modules

# The doorway: every target sets up what it needs (scripts/setup.sh) and builds with
# meson. `make help` lists the main targets, and `make help-all` every one.
.DEFAULT_GOAL := help
# build/tools exists where the tools come from conda-forge.
export PATH := $(CURDIR)/build/tools/bin:$(PATH)

BUILD := build/release
$(if $(word 2,$(BUILD)),$(error BUILD: '$(BUILD)': the kernel's build needs a path without spaces))
ENDPOINT ?= http://127.0.0.1:64011
TX_ENDPOINT ?= http://127.0.0.1:64012
FROM_ID ?= 0
SLEEP ?= 1000
ARGS ?=

.PHONY: help help-all setup build test test-ci test-full test-quick test-octez demo demo-octez run-dsn kill-dsn run-listener run-spammer run-sequencer \
	run-rollup run-feeder run-observer run-operator bench bench-sweep bench-observer bench-rollup kernel-cost kernel-flood rollup-faults fuzz fuzz-seeded tsan power-loss under-fire epochs fire-drill mutations soak deb lint format clean

.PHONY: crowd bench-adoption bench-rebuild bench-state bench-outcomes bench-epochs operations programs test-arm64

MAIN_TARGETS := help-all programs build install docs clean demo run-evm run-dsn kill-dsn run-sequencer run-listener \
	run-spammer run-operator test test-quick lint bench

help: ## the main targets
	@awk -v only="$(MAIN_TARGETS)" -f scripts/make_help.awk Makefile

help-all: ## every target
	@awk -f scripts/make_help.awk Makefile

setup: ## install missing tools, with apt or from conda-forge (DSN_TOOLS=apt|conda|system)
	@./scripts/setup.sh

programs: ## build only the programs, into build/release/bin, without installing test tools
	@./scripts/setup.sh build
	@./scripts/build.sh $(BUILD) -Dtests=false

.PHONY: build-sequencer
build-sequencer: ## build only dsn-sequencer, into build/release/bin
	@./scripts/setup.sh build
	@TARGETS=sequencer/dsn-sequencer ./scripts/build.sh $(BUILD) -Dtests=false

build: setup ## build every program and test into build/release
	@./scripts/build.sh $(BUILD)

test: ## unit, fuzz and simulator tests, and one for each guarantee; ends with "N passed, N failed" (TESTS="unit cluster_dal": only these)
	@./scripts/setup.sh basic
	@./scripts/test.sh --install-linters $(TESTS)

test-ci: setup ## what CI runs after `make test`: every other feature, ASan + UBSan, the linters and the browser (TESTS)
	@./scripts/test.sh --ci --install-linters $(TESTS)

test-full: build ## also the long searches and live earlier releases, and each test whole, with and without sanitizers (TESTS)
	@./scripts/setup.sh lint
	@./scripts/test.sh --full $(TESTS)
	@$(if $(TESTS),:,$(MAKE) --no-print-directory model)

# Warnings are errors for developers. The build directory keeps that setting.
test-quick lint: export WERROR ?= 1

test-quick: build ## unit, golden and lint tests only
	@./scripts/setup.sh lint
	@TEST_SHORT=1 meson test -C $(BUILD) --suite unit --suite golden --suite lint --no-suite full --print-errorlogs

DEMO_TARGETS := consensus/node/dsn-node cli/dsn cli/dsn-spammer observer/dsn-observer \
	rollup-kernel/dsn-rollup rollup-kernel/kernel.wasm sequencer/dsn-sequencer \
	$(if $(filter reveal,$(MODE)),sequencer/dsn-feeder)

demo: ## follow one transaction from a client into the rollup (KEEP=1 leaves it running)
	@./scripts/setup.sh build
	@TARGETS="$(DEMO_TARGETS)" ./scripts/build.sh $(BUILD) -Dtests=false
	@./scripts/demo.sh

# These two look for Octez before they build anything.
OCTEZ_PYTHON := PYTHONPATH=. python3

demo-octez: ## one transaction through a loopback sandbox of Octez, from PATH or OCTEZ_BIN (MODE=inbox|dal|reveal KEEP=1)
	@$(OCTEZ_PYTHON) -m tests.lib.sandbox
	@$(MAKE) --no-print-directory build
	@$(OCTEZ_PYTHON) tests/octez/demo.py --build $(BUILD) $(ARGS)

test-octez: ## every mode, the bridge, an upgrade and a refutation game on a sandbox of Octez (ARGS="inbox bridge": only these)
	@$(OCTEZ_PYTHON) -m tests.lib.sandbox
	@$(MAKE) --no-print-directory build
	@$(OCTEZ_PYTHON) tests/octez/run.py --build $(BUILD) $(ARGS)

.PHONY: test-operator
test-operator: ## the operator's container on a sandbox of Octez, by the manual's commands (podman; root)
	@$(OCTEZ_PYTHON) -m tests.lib.sandbox
	@./scripts/setup.sh podman
	@$(MAKE) --no-print-directory build
	@$(OCTEZ_PYTHON) tests/octez/container.py --build $(BUILD) $(ARGS)

.PHONY: test-kubernetes
test-kubernetes: ## the Helm chart on a real Kubernetes of one node, by the manual's commands (root; ARGS=--octez: with Octez)
	@./scripts/setup.sh
	@TARGETS="$(DEMO_TARGETS) sequencer/dsn-feeder tests/lib/wrapped_guest.wasm" ./scripts/build.sh $(BUILD)
	@./tests/kubernetes/run.py --build $(BUILD) $(ARGS)

.PHONY: run-evm test-evm bench-evm
run-evm: programs ## the EVM example on `dsn dev`, with funded accounts; Ctrl-C stops it (RPC_PORT=8545)
	@CARGO_TARGET_DIR="$${CARGO_TARGET_DIR:-$(CURDIR)/build/evm-target}" DATA_DIR="$${DATA_DIR:-$(CURDIR)/build/evm-run}" \
		$(MAKE) --no-print-directory -C examples/evm run BUILD=$(abspath $(patsubst ~/%,$(HOME)/%,$(BUILD)))

test-evm: setup programs ## the EVM example with Foundry, viem, ethers and Hardhat, and against anvil (ARGS="differential --seeds 2 3")
	@PYTHONPATH=. python3 examples/evm/tests/run.py --build $(BUILD) $(ARGS)

bench-evm: setup programs ## eth_sendRawTransactionSync against a plain receipt, at 100 tx/s (ARGS="--down 1"), or under floods (ARGS=flood)
	@python3 examples/evm/scripts/bench.py --build $(BUILD) $(ARGS)

run-dsn: programs ## a fresh local committee of 7 nodes in the foreground; Ctrl-C stops them
	@./scripts/cluster.sh run

kill-dsn: ## stop exactly what demo and the run- targets of the local network started
	@./scripts/cluster.sh kill

run-listener: programs ## print pre-blocks (ENDPOINT=http://127.0.0.1:64011 FROM_ID=0 NAMESPACE=0 ARGS=...)
	@./scripts/cluster.sh listener --export-url $(ENDPOINT) --from-id $(FROM_ID) $(if $(NAMESPACE),--namespace $(NAMESPACE)) $(ARGS)

run-spammer: programs ## send transactions (ENDPOINT=http://127.0.0.1:64012 SLEEP=1000 NAMESPACE=0 ARGS=...)
	@./scripts/cluster.sh spammer --transactions-url $(if $(filter command environment,$(origin ENDPOINT)),$(ENDPOINT),$(TX_ENDPOINT)) \
		--sleep $(SLEEP) $(if $(NAMESPACE),--namespace $(NAMESPACE)) $(ARGS)

run-rollup: programs ## a local rollup node with the packed kernel of the local committee
	@./scripts/cluster.sh rollup $(ARGS)

run-feeder: programs ## pages for the local rollup node, with MODE=reveal
	@./scripts/cluster.sh feeder $(ARGS)

run-observer: programs ## an observer for the local network, at http://127.0.0.1:64000
	@./scripts/cluster.sh observer $(ARGS)

run-sequencer: programs ## a sequencer between the local cluster and the local rollup node (ARGS=--mock-rollup: with its own)
	@./scripts/cluster.sh sequencer $(ARGS)

run-operator: ## the container that originates and runs a rollup on Tezos (ARGS=COMMAND)
	@./docker/run-operator.sh $(ARGS)

bench: build ## load the local cluster, print SUMMARY, write build/bench/summary.json
	@./scripts/bench/ordering.py $(ARGS)

bench-sweep: build ## latency against throughput, in build/bench/sweep.csv; updates docs/performance.md
	@./scripts/bench/ordering.py --sweep 1,10,100,500,2000,10000,20000,40000 $(ARGS)
	@./scripts/bench/performance.py

bench-rollup: build ## signed transfers from clients to rollup at a fixed rate (MODE=inbox|dal|reveal ARGS="--rate 2000"): JSON and a plot in build/bench
	@./scripts/bench/rollup.py $(ARGS)

kernel-cost: build ## wasm instructions per pre-block, per 4 KB page and per signed transfer
	@ninja -C $(BUILD) kernel-cost
	@ninja -C $(BUILD) transfer-cost

kernel-flood: build ## MESSAGES=10000000 adversarial inbox messages through the kernel, compared with a model
	@$(BUILD)/tests/kernel/kernel_flood --messages $(or $(MESSAGES),10000000) $(ARGS)

rollup-faults: build ## ROUNDS=10 of sequencers under a rollup node that misbehaves, with kills and reorgs
	@python3 tests/sequencer/rollup_faults.py --build $(BUILD) --rounds $(or $(ROUNDS),10) $(ARGS)

fuzz: setup ## coverage-guided fuzzing of every decoder (SECONDS_EACH=60, DRIVERS="header vote" only these); running totals
	@FUZZ_DRIVERS="$(DRIVERS)" ./scripts/fuzz.sh guided $(or $(SECONDS_EACH),60)

fuzz-seeded: build ## random mutations of every decoder's corpus, without coverage (SECONDS_EACH=60)
	@FUZZ_DRIVERS="$(DRIVERS)" ./scripts/fuzz.sh seeded $(or $(SECONDS_EACH),60)

test-arm64: ## cross-build the programs for arm64, and run the unit tests under qemu-user (Debian; ARGS="api": only this)
	@./scripts/check/arm64.sh $(ARGS)

tsan: setup ## the multi-threaded tests, and a cluster under load, under the thread sanitizer
	@./scripts/check/tsan.sh

bench-observer: build ## how fast an observer follows, serves history, and serves a thousand readers (ARGS)
	@python3 scripts/bench/observer.py $(ARGS)

bench-state: build ## restart time and memory of a sequencer with 1,000,000 keys, or accounts with ARGS=--payments
	@ninja -C $(BUILD) tests/sequencer/many_accounts.wasm >/dev/null
	@python3 scripts/bench/state.py $(ARGS)

bench-rebuild: build ## time, CPU and memory of a sequencer that rebuilds 100,000 outcomes, or ARGS="--calls N"
	@python3 scripts/bench/rebuild.py $(ARGS)

bench-adoption: build ## time, CPU and memory of a sequencer that copies 100,000 and 1,000,000 keys of a wrapped rollup (ARGS)
	@python3 scripts/bench/adoption.py --build $(BUILD) $(ARGS)

bench-outcomes: build ## submit to outcome against submit to receipt, at 200 payments a second (ARGS)
	@python3 scripts/bench/outcomes.py $(ARGS)

.PHONY: bench-regions
bench-regions: build ## submission to commit and to outcome, over real TCP with the delays between regions (ARGS="--loss 0.1")
	@./scripts/bench/regions.py --build $(BUILD) $(ARGS)

.PHONY: bench-namespaces
bench-namespaces: build ## throughput of 16 namespaces against one, and a light namespace beside a saturating one (ARGS)
	@./scripts/bench/namespaces.py --build $(BUILD) $(ARGS)

power-loss: build ## seven nodes on disks that forget what was not synced, killed under load (ROUNDS=20, ARGS)
	@./tests/cluster/chaos/power.py --build $(BUILD) --rounds $(or $(ROUNDS),20) $(ARGS)

under-fire: build ## seven nodes in network namespaces: 200 kills, partitions, bad disks, hostile clients (ARGS; root)
	@./tests/cluster/chaos/netns.py --build $(BUILD) $(ARGS)

crowd: build ## ten minutes of 32 namespaces, a stalled rollup and a faulty member on disks of 300 MB (ARGS="--seconds 60")
	@./tests/cluster/namespaces/crowd.py --build $(BUILD) $(ARGS)

epochs: build ## change the members, then all keys, then all machines, at 5,000 tx/s (ARGS="--down 2")
	@./tests/cluster/epochs/epochs.py --build $(BUILD) --whole $(ARGS)

operations: build ## 200 random operations from the manual, under load and with a rollup (ARGS="--seed 7")
	@./tests/cluster/epochs/operations.py --build $(BUILD) --operations 200 $(ARGS)

.PHONY: bench-recovery
bench-recovery: build ## how soon seven nodes recover from kill -9 and exit on SIGTERM; fails above the promised times
	@./tests/cluster/chaos/faults.py --build $(BUILD) --timed $(ARGS)

bench-epochs: build ## a node's descriptors, threads and memory after 20 and after 200 epochs (ARGS)
	@./tests/cluster/epochs/many_epochs.py --build $(BUILD) $(ARGS)

fire-drill: build ## every alert is caused with real processes, under a real Prometheus (ARGS="--only DiskSlow")
	@./tests/cluster/chaos/drill.py --build $(BUILD) $(ARGS)

mutations: build ## every bug of tests/sim/mutations.ini must be detected; prints the seeds needed
	@python3 tests/sim/mutations.py --programs $(BUILD)/tests/sim $(ARGS)

.PHONY: system-mutations
system-mutations: setup ## seeds of the whole-system simulation must find each earlier fault in five minutes (ARGS="--seed 7 NAME")
	@TARGETS=system_simulation ./scripts/build.sh $(BUILD)
	@./tests/system/mutations/mutations.py --build $(BUILD) $(ARGS)

soak: build ## SEEDS=10000 more seeds of the core's simulator, then soak-system; minimizes a failure
	@python3 tests/sim/soak.py --seeds $(or $(SEEDS),10000) $(ARGS)
	@$(MAKE) --no-print-directory soak-system

.PHONY: soak-system
soak-system: setup ## SYSTEM_SEEDS=200 more seeds of the whole-system simulation, and the code that none reached
	@CC="$$(command -v ccache) gcc" TARGETS=system_simulation ./scripts/build.sh build/coverage -Db_coverage=true -Doptimization=1 \
		"-Dc_args=-g1 -fprofile-update=single"
	@python3 tests/system/soak/soak.py --seeds $(or $(SYSTEM_SEEDS),200)

.PHONY: model
MODEL_TARGETS := $(addprefix tests/sim/,sim_traced sim_shallow_traced scenario_shunned_shallow_traced \
	succession/succession_sim_traced)

model: ## check the protocol's model, its wrong variants, and simulator traces against it (ARGS="--large", "--only handover")
	@./scripts/setup.sh model
	@./tests/model/install.sh
	@TARGETS="$(MODEL_TARGETS)" ./scripts/build.sh $(BUILD)
	@./tests/model/run.mjs --build $(BUILD) $(ARGS)

.PHONY: docs
docs: ## the manual as a site with search, in build/site; fails on a broken link
	@./scripts/setup.sh docs
	@./scripts/docs/build.sh build/site
	@echo "docs: open file://$(CURDIR)/build/site/index.html"

.PHONY: install
PREFIX ?= /usr/local

install: ## install programs, library, SDK and manual (PREFIX=/usr/local, DESTDIR)
	@./scripts/setup.sh build
	@TARGETS=installable ./scripts/build.sh $(BUILD) -Dtests=false
	@./scripts/install.sh $(BUILD) "$(PREFIX)"

.PHONY: dist
dist: ## an archive that runs on any x86-64 Linux, in build/dist (needs micromamba, conda or pixi)
	@prefix=$$(./scripts/setup/conda.sh build) && PATH="$$prefix/bin:$$PATH" ./scripts/dist.sh

deb: ## Debian packages of programs, SDK and library, in build/release/deb
	@./scripts/setup.sh deb
	@TARGETS=installable ./scripts/build.sh $(BUILD) -Dtests=false
	@./scripts/deb.sh $(BUILD)

lint: build ## formatting, module rules, banned calls, lengths; ruff, mypy, eslint, tsc, clippy, clang-tidy
	@./scripts/setup.sh lint
	@./scripts/lint.sh

format: ## apply .clang-format
	@./scripts/setup.sh lint
	@git ls-files --cached --others --exclude-standard '*.c' '*.h' | PATH="build/lint-tools/bin:$$PATH" xargs clang-format -i

clean: ## remove everything that was built; local clusters too
	@! command -v python3 >/dev/null || ./scripts/cluster.sh kill
	@rm -rf build

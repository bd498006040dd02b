# What a folder with an application does: application.c and its test.c, or application.rs and Cargo.toml, and a Makefile that
# says where DSN is and includes this.
#
#   make        build/kernel.wasm: the kernel with this application
#   make draft  the same file sooner, but only for `make run`: `dsn kernel pack` and `dsn upgrade` refuse it
#   make test   its tests, natively; those in C under sanitizers
#   make run    a rollup of its own, http://127.0.0.1:$(PORT), with the state ahead of L1. Each `make` beside it puts the new
#               application in: it gets all transactions again, from the first on. `make clean` forgets them
#   make run FUNDED=1   the same, with accounts that have funds, such as build/run/alice.key
#   make run UPGRADE_FROM=old.wasm   a copy of that rollup, which gets its transactions under that kernel and then upgrades
#
# Its node, which plays L1 and the bridge for `dsn bridge`, is on $(ROLLUP_PORT).
# PARAMETERS are what the application is started with, as hex. WALLETS are the schemes that may sign calls.
# STEP_LIMIT replaces the default limit on the steps of one callback.
# `make run` is `dsn dev`, whose page and API are on PORT_BASE.
#
# DSN is a clone, built in BUILD, or the installed SDK, PREFIX/lib/dsn/sdk.
override DSN := $(patsubst ~/%,$(HOME)/%,$(DSN))
ifneq ($(wildcard $(DSN)/meson.build),)
BUILD ?= $(DSN)/build/release
override BUILD := $(patsubst ~/%,$(HOME)/%,$(BUILD))
$(if $(word 2,$(BUILD)),$(error BUILD: '$(BUILD)': the kernel's build needs a path without spaces))
program = $(BUILD)/$(1)
else
override BUILD := $(DSN)
program = $(DSN)/../../../bin/$(notdir $(1))
# An upgraded package's files can be older than the objects, so compare contents.
sdk_stamp := build/sdk-$(firstword $(shell find $(DSN)/ -type f | sort | xargs cat | cksum))
endif
PORT_BASE ?= 64000
PORT ?= 8080
ROLLUP_PORT ?= 8932
PARAMETERS ?=
WALLETS ?= tz1
headers := Makefile $(wildcard *.h $(DSN)/common/format/*.h $(DSN)/common/tables/* $(DSN)/common/wallet/* $(DSN)/rollup-kernel/application/*) $(sdk_stamp)
kernel := $(wildcard $(DSN)/rollup-kernel/kernel/* $(DSN)/rollup-kernel/kernel/*/* $(DSN)/scripts/kernel_*)
testing := $(BUILD)/rollup-kernel/application/libapplication_testing.a
is_draft := $(if $(filter draft,$(MAKECMDGOALS)),1)
build_kernel = KERNEL_DRAFT=$(is_draft) WALLETS="$(WALLETS)" STEP_LIMIT=$(STEP_LIMIT) OBJECTS=build/objects $(DSN)/scripts/build_kernel.sh $@ $(BUILD)/rollup-kernel/libsodium

.PHONY: draft test run clean
ifeq ($(wildcard Cargo.toml),)
build/kernel.wasm: application.c $(headers) $(kernel)
	@mkdir -p build/objects
	@APPLICATION=$< $(build_kernel)

sanitizers = $(shell echo 'int main(void) {}' | clang -x c -fsanitize=address - -o /dev/null 2>/dev/null && \
	echo -fsanitize=address,undefined -fno-sanitize-recover)
# So that a member that the application never sets does not count as lost data. Before clang 16, zeros need a second option.
zeros = -ftrivial-auto-var-init=zero $(shell clang -ftrivial-auto-var-init=zero -fsyntax-only -x c /dev/null 2>/dev/null || \
	echo -enable-trivial-auto-var-init-zero-knowing-it-will-be-removed-from-clang)
checked = clang -std=c17 -g -O1 -Wall -Wextra $(sanitizers) -I$(DSN)/tests/application/checked/sdk -I$(DSN)
# NAME.o, and NAME.ll with the types of its rows (tests/application/checked/rows.h).
define compile_test
for output in "-c -o build/$(1).o" "-w -S -emit-llvm -Xclang -disable-llvm-passes -o build/$(1).ll"; do \
	$(checked) $(zeros) -DDSN_TEST_UNIT=in_$(1)_c $(2) $(1).c $$output || exit; done
endef
# An application may use any name, as in the kernel: where one of ours is the same, ours gets a prefix.
names = llvm-nm --quiet --defined-only --extern-only --format=just-symbols $(1) | grep -v ':$$' | grep .
build/test: application.c test.c $(headers) $(testing)
	@mkdir -p build
	@[ -n "$(sanitizers)" ] || echo "testing without sanitizers; install libclang-rt-dev to get them" >&2
	@$(call compile_test,application,-include $(DSN)/tests/application/variables.h)
	@$(call compile_test,test)
	@python3 $(DSN)/scripts/kernel_row_types.py build/application.ll build/test.ll > build/row_types.c
	@$(call names,$(testing)) > build/ours
	@$(call names,build/application.o build/test.o) | grep -xFf build/ours | sed 's/.*/& dsn.&/' > build/renamed
	@llvm-objcopy --redefine-syms build/renamed $(testing) build/testing.a
	@$(checked) build/test.o build/application.o build/row_types.c build/testing.a -lsodium -o $@

test: build/test
	@WALLETS="$(WALLETS)" STEP_LIMIT=$(STEP_LIMIT) build/test && echo passed
else
# rustup installs no wasm32 target by default. The system's Rust, later on PATH, may have it.
# Tests use the same one, because an old cargo cannot read a new one's Cargo.lock.
has_wasm = $(wildcard $(shell $(1) --print target-libdir --target wasm32-unknown-unknown 2>/dev/null))
cargo := cargo
ifeq ($(call has_wasm,$(or $(RUSTC),rustc)),)
ifneq ($(call has_wasm,/usr/bin/rustc),)
cargo = $(info using /usr/bin/cargo: the Rust on PATH has no wasm32 target)PATH="/usr/bin:$$PATH" cargo
else
require_wasm = $(error no Rust with the wasm32 target; run `rustup target add wasm32-unknown-unknown`, or install \
	the packages cargo and libstd-rust-dev-wasm32)
endif
endif
wrapper := $(abspath $(DSN)/scripts/kernel_rustc.sh)
built := build/cargo/wasm32-unknown-unknown/release/libapplication.a
build/kernel.wasm: Cargo.toml $(shell find . -name build -prune -o -name '*.rs' -print) $(headers) $(kernel) \
		$(wildcard $(DSN)/rollup-kernel/rust/*) build/cargo/wrapped
	@mkdir -p build/objects
	@$(require_wasm)RUSTC_WRAPPER=$(wrapper) $(cargo) build --quiet --release --target wasm32-unknown-unknown --target-dir build/cargo
	@APPLICATION=$(built) $(build_kernel)

# Cargo would keep what it has compiled without this wrapper.
build/cargo/wrapped: $(wrapper) $(sdk_stamp)
	@rm -rf build/cargo/wasm32-unknown-unknown
	@mkdir -p build/cargo
	@touch $@

# One rollup at a time.
test: $(sdk_stamp)
	@RUSTFLAGS="-C link-arg=$(abspath $(testing)) -C link-arg=-lsodium" RUST_TEST_THREADS=1 WALLETS="$(WALLETS)" \
		STEP_LIMIT=$(STEP_LIMIT) $(cargo) test --quiet --target-dir build/cargo && echo passed

# The same for a plain `cargo test`, whose build script asks for it (rollup-kernel/rust/application_build.rs).
.PHONY: cargo-settings
cargo-settings:
	@printf 'cargo:rustc-link-arg=%s\n' $(abspath $(testing)) -lsodium
	@printf 'cargo:rustc-env=%s\n' RUST_TEST_THREADS=1 WALLETS="$(WALLETS)" STEP_LIMIT=$(STEP_LIMIT)
	@printf 'cargo:rerun-if-changed=%s\n' $(MAKEFILE_LIST) $(abspath $(testing))
	@printf 'cargo:rerun-if-env-changed=%s\n' BUILD WALLETS STEP_LIMIT
endif

draft: build/kernel.wasm

run: build/kernel.wasm
	@$(call program,cli/dsn) dev --kernel $(if $(UPGRADE_FROM),"$(UPGRADE_FROM)" --upgrade-to) $< \
		--parameters "$(PARAMETERS)" --data-dir build/run $(if $(filter-out 0,$(FUNDED)),--funded) \
		--port-base $(PORT_BASE) --sequencer-port $(PORT) --rollup-port $(ROLLUP_PORT)

# Settings on the command line must rebuild the kernel too.
settings := build/settings-$(shell echo $(WALLETS) $(STEP_LIMIT) $(if $(is_draft),draft) | tr ' ' -)
build/kernel.wasm: $(settings)
$(settings):
	@mkdir -p build && rm -f build/settings-* && touch $@

$(sdk_stamp):
	@rm -rf build/sdk-* build/objects build/cargo
	@mkdir -p build
	@touch $@

clean:
	@rm -rf build

# make:     build/kernel.wasm and build/evm-gateway
# make run: both on `dsn dev`, until Ctrl-C. A `make` beside it puts a changed kernel in, and `make clean` forgets the chain.
#           GATEWAY_FLAGS="--idle-blocks 5" gives the gateway further flags, and SETUP_FILE replaces setup.yaml.
#           The first start needs npm for the standard contracts.
#
# DSN is a clone, built in BUILD, or the installed SDK, PREFIX/lib/dsn/sdk. With the SDK, the Rust on PATH must be recent
# and have the target wasm32-unknown-unknown.
DSN := ../..
# No shell expands ~/ after make's =, or between quotes.
at_home = $(subst <>,,$(subst <>~/,$(HOME)/,<>$(1)))
override DSN := $(call at_home,$(DSN))
ifneq ($(wildcard $(DSN)/meson.build),)
BUILD ?= $(DSN)/build/release
dsn := $(call at_home,$(BUILD))/cli/dsn
choose_rust := rust=$$(scripts/rust.sh) && export PATH="$$rust:$$PATH" &&
else
dsn := $(DSN)/../../../bin/dsn
endif
# It keeps this machine's folders out of the kernel, so that a depositor can build the same bytes.
wrapper := $(abspath $(DSN)/scripts/kernel_rustc.sh)
RPC_PORT ?= 8545
PORT_BASE ?= 64000
PORT ?= 8080
ROLLUP_PORT ?= 8932
DATA_DIR ?= build/run
override CARGO_TARGET_DIR := $(call at_home,$(or $(CARGO_TARGET_DIR),build/cargo))
export CARGO_TARGET_DIR

# `dsn dev` starts the chain anew when the kernel's file changes, so an equal file stays.
update = cmp -s "$(CARGO_TARGET_DIR)/$(1)" $(2) || { cp "$(CARGO_TARGET_DIR)/$(1)" $(2).$$$$ && mv $(2).$$$$ $(2); }

.PHONY: all run clean
all:
	@$(choose_rust) RUSTC_WRAPPER="$(wrapper)" \
		cargo rustc --locked --profile kernel --target wasm32-unknown-unknown -p evm-kernel --crate-type cdylib
	@$(choose_rust) cargo build --locked --release -p evm-gateway
	@mkdir -p build
	@$(call update,wasm32-unknown-unknown/kernel/evm_kernel.wasm,build/kernel.wasm)
	@$(call update,release/evm-gateway,build/evm-gateway)

run: all
	@exec ./run.sh "$(dsn)" "$(DATA_DIR)" $(RPC_PORT) $(PORT_BASE) $(PORT) $(ROLLUP_PORT)

clean:
	@rm -rf build

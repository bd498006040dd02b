# What a folder with an application does: application.c and its test.c, or application.rs and Cargo.toml, and a Makefile that
# says where DSN is and includes this.
#
#   make        build/kernel.wasm: the kernel with this application
#   make test   its tests, natively; those in C under sanitizers
#   make run    a rollup of its own, http://127.0.0.1:$(PORT), with the state ahead of L1. Each `make` beside it puts the new
#               application in: it gets all transactions again, from the first on. `make clean` forgets them
#
# Its node, which plays L1 and the bridge for `dsn bridge`, is on $(ROLLUP_PORT).
# PARAMETERS are what the application is started with, as hex.
BUILD ?= $(DSN)/build/release
PORT ?= 8080
ROLLUP_PORT ?= 8932
PARAMETERS ?=
headers := $(wildcard *.h $(DSN)/common/format/*.h $(DSN)/rollup-kernel/application/*)
kernel := $(wildcard $(DSN)/rollup-kernel/kernel/* $(DSN)/rollup-kernel/kernel/apps/*)
testing := $(BUILD)/tests/application/libapplication_testing.a
build_kernel = OBJECTS=build/objects $(DSN)/scripts/build_kernel.sh $@ $(BUILD)/rollup-kernel/libsodium

.PHONY: test run clean
ifeq ($(wildcard Cargo.toml),)
build/kernel.wasm: application.c $(headers) $(kernel)
	@mkdir -p build/objects
	@APPLICATION=$< $(build_kernel)

checked := clang -std=c17 -g -O1 -Wall -Wextra -fsanitize=address,undefined -fno-sanitize-recover -I$(DSN)
build/test: application.c test.c $(headers) $(testing)
	@mkdir -p build
	@$(checked) -include $(DSN)/tests/application/variables.h -c application.c -o build/application.o
	@$(checked) test.c build/application.o $(testing) -lsodium -o $@

test: build/test
	@build/test && echo passed
else
built := build/cargo/wasm32-unknown-unknown/release/libapplication.a
build/kernel.wasm: Cargo.toml $(shell find . -name build -prune -o -name '*.rs' -print) $(headers) $(kernel) \
		$(wildcard $(DSN)/rollup-kernel/rust/*)
	@mkdir -p build/objects
	@cargo build --quiet --release --target wasm32-unknown-unknown --target-dir build/cargo
	@APPLICATION=$(built) $(build_kernel)

# One rollup at a time.
test:
	@RUSTFLAGS="-C link-arg=$(abspath $(testing)) -C link-arg=-lsodium" RUST_TEST_THREADS=1 \
		cargo test --quiet --target-dir build/cargo && echo passed
endif

run: build/kernel.wasm
	@$(BUILD)/sequencer/dsn-sequencer --mock-consensus --mock-rollup --kernel $< --parameters "$(PARAMETERS)" \
		--data-dir build/run --rpc-port $(PORT) --mock-rollup-port $(ROLLUP_PORT)

clean:
	@rm -rf build

# make:     build/kernel.wasm, out of kernel.c, or with LANGUAGE=rust out of kernel.rs
# make run: a rollup with it, and a network in front
DSN := ../..
BUILD ?= $(DSN)/build/release
override BUILD := $(patsubst ~/%,$(HOME)/%,$(BUILD))
PORT ?= 8080
LANGUAGE ?= c
library := $(BUILD)/rollup-kernel/libdsn_kernel.a

.PHONY: build/kernel.wasm run clean
build/kernel.wasm: build/kernel-$(LANGUAGE).wasm
	@cp $< $@
	@echo "$@: $$(wc -c <$@) bytes"
	@[ $$(wc -c <$@) -le 480000 ] || \
		echo "$@: warning: an upgrade has at most 480000 bytes, so this kernel can only start a new rollup" >&2

build/kernel-c.wasm: kernel.c $(library)
	@mkdir -p build
	@clang --target=wasm32 -mcpu=mvp -std=c17 -Oz -Wall -Wextra -nostdlib -I$(DSN)/rollup-kernel/kernel $< $(library) \
		-Wl,--no-entry,--strip-all,--stack-first -o $@

build/kernel-rust.wasm: kernel.rs Cargo.toml $(library) $(wildcard $(DSN)/rollup-kernel/rust/*)
	@cargo rustc --quiet --release --target wasm32-unknown-unknown --target-dir build/cargo -- \
		-C linker=wasm-ld -C link-arg=$(abspath $(library)) -C link-arg=--strip-all
	@cp build/cargo/wasm32-unknown-unknown/release/kernel.wasm $@

run: build/kernel.wasm
	@$(BUILD)/sequencer/dsn-sequencer --mock-consensus --mock-rollup --kernel $< --kernel-state /dsn,/book \
		--data-dir build/run --rpc-port $(PORT)

clean:
	@rm -rf build

DSN := ../..
PORT_BASE ?= 64000
WALLETS := tz1 tz2 tz3 ethereum
include $(DSN)/rollup-kernel/application/application.mk

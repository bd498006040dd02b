DSN := ../..
PORT_BASE ?= 64000
STEP_LIMIT := 1000000000
include $(DSN)/rollup-kernel/application/application.mk

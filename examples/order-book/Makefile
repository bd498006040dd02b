DSN := ../..
PORT_BASE ?= 64000
include $(DSN)/rollup-kernel/application/application.mk

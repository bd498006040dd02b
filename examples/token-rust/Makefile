DSN := ../..
include $(DSN)/rollup-kernel/application/application.mk

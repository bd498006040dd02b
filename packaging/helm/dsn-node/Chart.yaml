apiVersion: v2
name: dsn-node
description: One member of a DSN committee, the services of one rollup, or both
version: 0.6.0
appVersion: 0.6.0

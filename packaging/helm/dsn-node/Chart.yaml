apiVersion: v2
name: dsn-node
description: One member of a DSN committee
version: 0.1.0

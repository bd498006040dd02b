# Seven nodes, a local rollup node, a sequencer and an observer, whose page is http://127.0.0.1:64000.
#
#   docker compose -f docker/compose.yml up --build          (or docker-compose)
#   docker compose -f docker/compose.yml down --volumes      forgets the network: its keys are gone as well
#
# With `--profile monitoring` also Prometheus (9090) with the alerts, and Grafana (3000) with the dashboard of monitoring/.
#
# The service `keys` makes the network once, into volumes: each node sees its own keys only. The members admit the
# key of the sequencer and the observer, in whose containers `dsn` uses it too:
#
#   docker compose -f docker/compose.yml exec observer dsn status
#
# On this machine (127.0.0.1) node N shows 640N4 (HTTP), the rollup node 8932 and the sequencer 8080. The addresses
# inside are fixed, since a node resolves its peers once, at start.
x-client: &client
  DSN_COMMITTEE: /network/committee.json
  DSN_CLIENT_KEY: /keys/client-key

x-node: &node
  image: dsn
  command: run-node.sh --rollup-node-url http://172.30.64.31:8932
  depends_on:
    keys:
      condition: service_completed_successfully
  restart: on-failure
  stop_grace_period: 10s
  # Node and proxy together.
  mem_limit: 4g
  ulimits:
    nofile: 16384

services:
  keys:
    image: dsn
    build:
      context: ..
      dockerfile: docker/Dockerfile
    user: root
    network_mode: none
    command: make-network.sh
    healthcheck:
      disable: true
    volumes:
      - network:/network
      - keys-1:/keys/1
      - keys-2:/keys/2
      - keys-3:/keys/3
      - keys-4:/keys/4
      - keys-5:/keys/5
      - keys-6:/keys/6
      - keys-7:/keys/7
      - keys-client:/keys/client

  node-1:
    <<: *node
    environment:
      ID: "1"
      READY_URL: http://127.0.0.1:64014/readyz
    ports:
      - "127.0.0.1:64014:64014"
    volumes:
      - network:/network:ro
      - keys-1:/keys
      - data-1:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.11

  node-2:
    <<: *node
    environment:
      ID: "2"
      READY_URL: http://127.0.0.1:64024/readyz
    ports:
      - "127.0.0.1:64024:64024"
    volumes:
      - network:/network:ro
      - keys-2:/keys
      - data-2:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.12

  node-3:
    <<: *node
    environment:
      ID: "3"
      READY_URL: http://127.0.0.1:64034/readyz
    ports:
      - "127.0.0.1:64034:64034"
    volumes:
      - network:/network:ro
      - keys-3:/keys
      - data-3:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.13

  node-4:
    <<: *node
    environment:
      ID: "4"
      READY_URL: http://127.0.0.1:64044/readyz
    ports:
      - "127.0.0.1:64044:64044"
    volumes:
      - network:/network:ro
      - keys-4:/keys
      - data-4:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.14

  node-5:
    <<: *node
    environment:
      ID: "5"
      READY_URL: http://127.0.0.1:64054/readyz
    ports:
      - "127.0.0.1:64054:64054"
    volumes:
      - network:/network:ro
      - keys-5:/keys
      - data-5:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.15

  node-6:
    <<: *node
    environment:
      ID: "6"
      READY_URL: http://127.0.0.1:64064/readyz
    ports:
      - "127.0.0.1:64064:64064"
    volumes:
      - network:/network:ro
      - keys-6:/keys
      - data-6:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.16

  node-7:
    <<: *node
    environment:
      ID: "7"
      READY_URL: http://127.0.0.1:64074/readyz
    ports:
      - "127.0.0.1:64074:64074"
    volumes:
      - network:/network:ro
      - keys-7:/keys
      - data-7:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.17

  rollup:
    image: dsn
    depends_on:
      keys:
        condition: service_completed_successfully
    restart: on-failure
    command: >-
      dsn-rollup --kernel /network/kernel.wasm --data-dir /data/rollup --rpc-addr 0.0.0.0 --block-time 6s
    environment:
      READY_URL: http://127.0.0.1:8932/health
    ports:
      - "127.0.0.1:8932:8932"
    volumes:
      - network:/network:ro
      - rollup:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.31

  sequencer:
    image: dsn
    depends_on:
      - rollup
      - node-1
      - node-2
    restart: on-failure
    command: >-
      dsn-sequencer --kernel /network/kernel.wasm --http-listen 0.0.0.0:8080
      --data-dir /data/sequencer --rollup-node-url http://172.30.64.31:8932 --trusted-proxy 172.30.64.33
    environment:
      <<: *client
      READY_URL: http://127.0.0.1:8080/healthz
    ports:
      - "127.0.0.1:8080:8080"
    volumes:
      - network:/network:ro
      - keys-client:/keys:ro
      - sequencer:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.32

  observer:
    image: dsn
    depends_on:
      - sequencer
    restart: on-failure
    command: >-
      dsn-observer --data-dir /data/observer --http-listen 0.0.0.0:64000
      --sequencer-url http://172.30.64.32:8080 --public-rollup-node-url http://127.0.0.1:8932
    environment:
      <<: *client
      READY_URL: http://127.0.0.1:64000/readyz
    ports:
      - "127.0.0.1:64000:64000"
    volumes:
      - network:/network:ro
      - keys-client:/keys:ro
      - observer:/data
    networks:
      mesh:
        ipv4_address: 172.30.64.33

  prometheus:
    image: prom/prometheus:v2.53.4
    profiles: [monitoring]
    command: --config.file=/etc/dsn/monitoring/prometheus.yml
    ports:
      - "127.0.0.1:9090:9090"
    volumes:
      - ../monitoring:/etc/dsn/monitoring:ro
    networks:
      - mesh

  grafana:
    image: grafana/grafana:11.6.0
    profiles: [monitoring]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/dsn/monitoring/dashboard.json
    ports:
      - "127.0.0.1:3000:3000"
    volumes:
      - ../monitoring:/etc/dsn/monitoring:ro
      - ../monitoring/grafana.yml:/etc/grafana/provisioning/datasources/dsn.yml:ro
      - ../monitoring/grafana.yml:/etc/grafana/provisioning/dashboards/dsn.yml:ro
    networks:
      - mesh

networks:
  mesh:
    ipam:
      config:
        - subnet: 172.30.64.0/24

volumes:
  network:
  keys-1:
  data-1:
  keys-2:
  data-2:
  keys-3:
  data-3:
  keys-4:
  data-4:
  keys-5:
  data-5:
  keys-6:
  data-6:
  keys-7:
  data-7:
  keys-client:
  rollup:
  sequencer:
  observer:

---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dsn-members
  labels:
    app.kubernetes.io/name: dsn-node
    app.kubernetes.io/instance: "acme"
    app.kubernetes.io/part-of: "dsn"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: dsn-node
      app.kubernetes.io/part-of: "dsn"
---
apiVersion: v1
kind: Service
metadata:
  name: acme-clients
  labels:
    app.kubernetes.io/name: dsn-node
    app.kubernetes.io/instance: "acme"
    app.kubernetes.io/part-of: "dsn"
  annotations: {}
spec:
  type: ClusterIP
  publishNotReadyAddresses: false
  selector:
    app.kubernetes.io/name: dsn-node
    app.kubernetes.io/instance: "acme"
  ports:
    - {name: export, port: 64011, targetPort: export}
    - {name: transactions, port: 64012, targetPort: transactions}
---
apiVersion: v1
kind: Service
metadata:
  name: acme-http
  labels:
    app.kubernetes.io/name: dsn-node
    app.kubernetes.io/instance: "acme"
    app.kubernetes.io/part-of: "dsn"
  annotations: {}
spec:
  type: ClusterIP
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: dsn-node
    app.kubernetes.io/instance: "acme"
  ports:
    - {name: http, port: 64014, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: acme-mesh
  labels:
    app.kubernetes.io/name: dsn-node
    app.kubernetes.io/instance: "acme"
    app.kubernetes.io/part-of: "dsn"
  annotations: {}
spec:
  type: ClusterIP
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: dsn-node
    app.kubernetes.io/instance: "acme"
  ports:
    - {name: primary, port: 64010, targetPort: primary}
    - {name: worker, port: 64013, targetPort: worker}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: acme
  labels:
    app.kubernetes.io/name: dsn-node
    app.kubernetes.io/instance: "acme"
    app.kubernetes.io/part-of: "dsn"
spec:
  replicas: 1
  serviceName: acme-mesh
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: dsn-node
      app.kubernetes.io/instance: "acme"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: dsn-node
        app.kubernetes.io/instance: "acme"
        app.kubernetes.io/part-of: "dsn"
      annotations: {}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: []
      nodeSelector: {}
      tolerations: []
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: dsn-node
                    app.kubernetes.io/part-of: "dsn"
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: store
          image: "dsn:test"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command:
            - sh
            - -ec
            - |
              trap 'exit 1' TERM
              [ ! -e /data/store ] || exit 0
              echo "No store. To create one: touch /data/init"
              until [ -e /data/init ] || [ -e /data/rejoin ]; do sleep 1; done
          resources: {"limits":{"memory":"4Gi"},"requests":{"cpu":"1","memory":"1Gi"}}
          volumeMounts:
            - {name: data, mountPath: /data}
      containers:
        - name: node
          image: "dsn:test"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command:
            - sh
            - -ec
            - |
              for word in init rejoin; do
                if rm /data/$word 2>/dev/null; then rm -f /data/store/rejoined; set -- "$@" --$word; fi
              done
              exec dsn-node "$@"
            - dsn-node
          args:
            - --committee=/network/committee.json
            - --key=/keys/key
            - --network-key=/keys/network-key
            - --data-dir=/data/store
            - --primary-listen=0.0.0.0:64010
            - --worker-listen=0.0.0.0:64013
            - --http-listen=0.0.0.0:64014
            - --export-listen=127.0.0.1:64015
            - --transactions-listen=127.0.0.1:64016
          ports:
            - {name: primary, containerPort: 64010}
            - {name: worker, containerPort: 64013}
            - {name: http, containerPort: 64014}
          startupProbe:
            httpGet: {path: /healthz, port: http, scheme: HTTP }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /healthz, port: http, scheme: HTTP }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTP }
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {"limits":{"memory":"4Gi"},"requests":{"cpu":"1","memory":"1Gi"}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: keys, mountPath: /keys, readOnly: true}
            - {name: network, mountPath: /network, readOnly: true}
        - name: proxy
          image: "dsn:test"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command: [haproxy, -W, -db, -m, "512", -f, /usr/local/share/dsn/grpc-proxy.cfg]
          env:
            - {name: EXPORT, value: "0.0.0.0:64011"}
            - {name: EXPORT_NODE, value: "127.0.0.1:64015"}
            - {name: TRANSACTIONS, value: "0.0.0.0:64012"}
            - {name: TRANSACTIONS_NODE, value: "127.0.0.1:64016"}
          ports:
            - {name: export, containerPort: 64011}
            - {name: transactions, containerPort: 64012}
          readinessProbe:
            exec:
              command: [curl, -fsSk, -o, /dev/null, --http2-prior-knowledge, -H, "content-type: application/grpc", -H, "te: trailers", -d, "",
                "http://127.0.0.1:64012/grpc.health.v1.Health/Check"]
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            tcpSocket: {port: transactions}
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {"limits":{"memory":"1Gi"},"requests":{"cpu":"100m","memory":"128Mi"}}
      volumes:
        - name: keys
          secret:
            secretName: "keys"
            defaultMode: 0440
        - name: network
          configMap:
            name: "committee"
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}

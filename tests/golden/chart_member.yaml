---
apiVersion: v1
kind: ConfigMap
metadata:
  name: acme-admitted
  labels:
    app.kubernetes.io/name: dsn-node
    app.kubernetes.io/instance: "acme"
    app.kubernetes.io/part-of: "dsn"
data:
  admitted: "# nobody yet\n"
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
  publishNotReadyAddresses: true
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
            - --admitted=/access/admitted
            - --data-dir=/data/store
            - --primary-listen=0.0.0.0:64010
            - --worker-listen=0.0.0.0:64013
            - --http-listen=0.0.0.0:64014
            - --export-listen=0.0.0.0:64011
            - --transactions-listen=0.0.0.0:64012
            - --rollup-node-url=http://rollup.invalid:8932
          ports:
            - {name: primary, containerPort: 64010}
            - {name: export, containerPort: 64011}
            - {name: transactions, containerPort: 64012}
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
            - {name: access, mountPath: /access, readOnly: true}
      volumes:
        - name: keys
          secret:
            secretName: "keys"
            defaultMode: 0440
        - name: network
          configMap:
            name: "committee"
        - name: access
          configMap: {name: acme-admitted}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}

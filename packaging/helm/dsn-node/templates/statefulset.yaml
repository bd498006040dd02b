{{- if .Values.node.enabled }}
{{- $ports := include "dsn.ports" . | fromYaml }}
{{- $any := ternary "[::]" "0.0.0.0" .Values.ipv6 }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty (include "dsn.hasCertificate" .)) }}
{{- include "dsn.checkPorts" . }}
{{- range .Values.extraArgs }}
{{- if regexMatch "^--(init|rejoin|config)(=|$)" (toString .) }}
{{- fail (printf "extraArgs: %s could make a store at any start; see docs/operate/kubernetes.md" .) }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "dsn.labels" . | nindent 4 }}
spec:
  # One key never runs in two places.
  replicas: 1
  serviceName: {{ .Release.Name }}-mesh
  # Else a pod that is not ready is never replaced by an upgrade.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "dsn.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "dsn.labels" . | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      automountServiceAccountToken: false
      # Variables named DSN_... are settings.
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "dsn.network" . | nindent 20 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # An empty volume may be the wrong one, so a person asks for the store, with a file that goes before it is made.
      initContainers:
        {{- if .Values.loadBbr }}
        {{- include "dsn.loadBbr" . | nindent 8 }}
        {{- end }}
        - name: store
          {{- include "dsn.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              trap 'exit 1' TERM
              [ ! -e /data/store ] || exit 0
              echo "No store. To create one: touch /data/init"
              until [ -e /data/init ] || [ -e /data/rejoin ]; do sleep 1; done
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
      containers:
        - name: node
          {{- include "dsn.container" . | nindent 10 }}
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
            {{- with .Values.member }}
            - --member=/network/{{ . }}
            {{- end }}
            - --key=/keys/key
            - --network-key=/keys/network-key
            {{- if .Values.admitted }}
            - --admitted=/access/admitted
            {{- end }}
            {{- with .Values.openPorts }}
            - --open-ports={{ join "," . }}
            {{- end }}
            - --data-dir=/data/store
            - --primary-listen={{ $any }}:{{ $ports.primary }}
            - --worker-listen={{ $any }}:{{ $ports.worker }}
            - --http-listen={{ $any }}:{{ $ports.http }}
            - --export-listen={{ $any }}:{{ $ports.export }}
            - --transactions-listen={{ $any }}:{{ $ports.transactions }}
            {{- if eq (.Values.ownRollupNode | default "") "none" }}
            - --retain-for=none
            {{- else if .Values.ownRollupNode }}
            - {{ print "--rollup-node-url=" .Values.ownRollupNode | quote }}
            {{- else if not (include "dsn.hasFlag" (list "((rollup|bridge)-node-url|retain-for|namespace-rollups)" .Values.extraArgs)) }}
            {{- fail "ownRollupNode: name the member's own rollup node, or none if the network has no rollup. See \"Members and services\" in docs/operate/upgrading.md" }}
            {{- end }}
            {{- with .Values.retainBytes }}
            - --retain-bytes={{ . }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ kindIs "string" . | ternary . (toJson .) | quote }}
            {{- end }}
            {{- if (.Values.proxy).tlsSecret }}
            - --tls-certificate=/tls/tls.crt
            - --tls-key=/tls/tls.key
            {{- end }}
          ports:
            - {name: primary, containerPort: {{ $ports.primary }}}
            - {name: export, containerPort: {{ $ports.export }}}
            - {name: transactions, containerPort: {{ $ports.transactions }}}
            - {name: worker, containerPort: {{ $ports.worker }}}
            - {name: http, containerPort: {{ $ports.http }}}
          # Ten minutes to open a large store.
          startupProbe:
            httpGet: {path: /healthz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /healthz, port: http, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          # Whole volumes: with subPath, keys that are added to the Secret would not appear.
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: keys, mountPath: /keys, readOnly: true}
            - {name: network, mountPath: /network, readOnly: true}
            {{- if .Values.admitted }}
            - {name: access, mountPath: /access, readOnly: true}
            {{- end }}
            {{- if (.Values.proxy).tlsSecret }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
      volumes:
        - name: keys
          secret:
            secretName: {{ required "keysSecret: name the Secret with key and network-key" .Values.keysSecret | quote }}
            # Root's, and readable by fsGroup; the node refuses keys that others can read.
            defaultMode: 0440
        - name: network
          configMap:
            name: {{ required "committeeConfigMap: name the ConfigMap with committee.json" .Values.committeeConfigMap | quote }}
        {{- if .Values.admitted }}
        - name: access
          configMap: {name: {{ .Release.Name }}-admitted}
        {{- end }}
        {{- with (.Values.proxy).tlsSecret }}
        - name: tls
          secret:
            secretName: {{ quote . }}
            defaultMode: 0440
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
{{- end }}

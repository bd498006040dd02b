{{/* Takes a list of a flag's pattern and of arguments. */}}
{{- define "dsn.hasFlag" -}}
{{- $pattern := printf "^--%s(=.|$)" (first .) }}
{{- range last . }}{{ if regexMatch $pattern (toString .) }}true{{ end }}{{ end }}
{{- end }}

{{- define "dsn.hasCertificate" -}}
{{ or (.Values.proxy).tlsSecret (include "dsn.hasFlag" (list "tls-certificate" .Values.extraArgs)) }}
{{- end }}

{{/* The node's own rule. It fails here before an upgrade has replaced a running pod. */}}
{{- define "dsn.checkPorts" -}}
{{- $hasPlainTokens := and (include "dsn.hasFlag" (list "accepted-tokens" .Values.extraArgs)) (not (or .Values.admitted (include "dsn.hasCertificate" .))) }}
{{- if and $hasPlainTokens (has "transactions" (.Values.openPorts | default list)) }}
{{- fail "openPorts: the transactions port needs TLS to keep its tokens, so set admitted or proxy.tlsSecret. To open the port, remove --accepted-tokens. See \"Access to members\" in docs/operate/upgrading.md" }}
{{- end }}
{{- range $port, $flag := dict "export" "accepted-tokens" "transactions" "(accepted-tokens|allow-file)" }}
{{- $isGuarded := and (include "dsn.hasFlag" (list $flag $.Values.extraArgs)) (include "dsn.hasCertificate" $) }}
{{- if not (or $.Values.admitted $isGuarded (has $port ($.Values.openPorts | default list))) }}
{{- fail (printf "admitted: the %s port needs access control and TLS. Admit your clients with dsn committee admit, pass --set-file admitted=FOLDER/admitted, and give them members.clientKeySecret or --client-key. Or let anybody use the port by listing it in openPorts. See \"Access to members\" in docs/operate/upgrading.md" $port) }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a list of the root and of a service's values. */}}
{{- define "dsn.clientKeyFlag" -}}
{{- $values := (first .).Values }}
{{- $hasToken := include "dsn.hasFlag" (list "(node-)?token-file" (last .).extraArgs) }}
{{- if $values.members.clientKeySecret }}
- --client-key=/client/client-key
{{- else if not (or $hasToken $values.members.exportUrls $values.openPorts) }}
{{- fail "members.clientKeySecret: name a Secret with client-key, from dsn keygen, and have the members admit that key. If their ports are open, list them in openPorts. See \"Access to members\" in docs/operate/upgrading.md" }}
{{- end }}
{{- end }}

{{- define "dsn.clientKeyMount" -}}
{{- if .Values.members.clientKeySecret }}
- {name: client-key, mountPath: /client, readOnly: true}
{{- end }}
{{- end }}

{{- define "dsn.clientKeyVolume" -}}
{{- with .Values.members.clientKeySecret }}
- name: client-key
  secret:
    secretName: {{ quote . }}
    defaultMode: 0440
    items: [{key: client-key, path: client-key}]
{{- end }}
{{- end }}

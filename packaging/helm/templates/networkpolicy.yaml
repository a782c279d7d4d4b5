{{- if .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
{{- $nodes := list (dict "podSelector" (dict "matchLabels" (include "troupe.selector" . | fromYaml))) }}
{{- $hasEgress := or (kindIs "bool" $policy.allowExternalEgress) $policy.extraEgress }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{- /* A rollback would turn a policy with Bitnami's name into one that closes the peer port. */}}
metadata: {{- include "troupe.metadata" (dict "root" . "suffix" (empty .Values.bitnamiLabels | ternary "" "-nodes")) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "troupe.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if $hasEgress }}, Egress{{ end }}]
  {{- if $hasEgress }}
  egress:
    {{- if eq (toString $policy.allowExternalEgress) "false" }}
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to: {{ toJson $nodes }}
    {{- range $policy.extraEgress }}
    - {{ toJson . }}
    {{- end }}
    {{- else }}
    - {}
    {{- end }}
  {{- end }}
  ingress:
    # The peer port, the two ports of troupe-pod, and the probes.
    - ports: [{port: 2681}, {port: 2682}, {port: 2683}, {port: 9141}]
      from: {{ toJson $nodes }}
    - ports:
        {{- range include "troupe.clientPorts" . | fromYaml }}
        - port: {{ . }}
        {{- end }}
      {{- if not $policy.allowExternal }}
      from:
        {{- if include "troupe.admitsNamespace" . }}
        - podSelector: {}
        {{- else }}
        - podSelector:
            matchLabels: {{- include "troupe.instance" . | nindent 14 }}
        - podSelector:
            matchLabels:
              {{ include "troupe.fullname" . }}-client: "true"
        {{- end }}
        {{- with $policy.ingressNSMatchLabels }}
        - namespaceSelector: {matchLabels: {{ include "troupe.strings" . }}}
          podSelector: {matchLabels: {{ include "troupe.strings" $policy.ingressNSPodMatchLabels }}}
        {{- end }}
      {{- end }}
    {{- if .Values.metrics.enabled }}
    - ports: [{port: 9141}]
    {{- end }}
    {{- range $policy.extraIngress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

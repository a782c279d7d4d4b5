{{- with .Values.tls.certManager.issuerRef }}
{{- $name := include "troupe.fullname" $ }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "troupe.metadata" (list $ "") | nindent 2 }}
spec:
  secretName: {{ $name }}-tls
  issuerRef: {{ toJson . }}
  commonName: {{ quote $name }}
  privateKey: {algorithm: ECDSA}
  usages: [digital signature, server auth, client auth]
  dnsNames:
    - "*.{{ include "troupe.domain" $ }}"
    - {{ quote $name }}
    - {{ $name }}.{{ $.Release.Namespace }}
    - {{ $name }}.{{ $.Release.Namespace }}.svc
    - {{ $name }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
    {{- range $.Values.tls.certManager.extraDnsNames }}
    - {{ quote . }}
    {{- end }}
{{- end }}

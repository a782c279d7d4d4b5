{{/* The secrets of a node, by the name of their directory in /etc/troupe-chart. */}}
{{- define "troupe.secrets" -}}
{{- $name := include "troupe.fullname" . }}
peer: {{ .Values.auth.peer.existingSecret | default (print $name "-peer") | quote }}
{{- if .Values.auth.client.enabled }}
users: {{ .Values.auth.client.existingJaasSecret | default (print $name "-users") | quote }}
{{- end }}
{{- range $port, $tls := pick .Values.tls "client" "quorum" }}
{{- if $tls.enabled }}
{{ $port }}-tls: {{ $tls.existingSecret | default (print $name "-tls") | quote }}
{{- end }}
{{- end }}
{{- with .Values.backup.credentialsSecret }}
s3: {{ quote . }}
{{- end }}
{{- with .Values.backup.encryptionKeySecret }}
backup-key: {{ quote . }}
{{- end }}
{{- end }}

{{/* What the pods of nodes and of hooks share. Takes a list of the root context and the secrets, and ends in the list of volumes. */}}
{{- define "troupe.pod" -}}
{{- $values := (first .).Values -}}
serviceAccountName: {{ include "troupe.serviceAccount" (first .) }}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with concat (($values.global).imagePullSecrets | default list) $values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - {{ kindIs "string" . | ternary (dict "name" .) . | toJson }}
  {{- end }}
{{- end }}
{{- if $values.podSecurityContext.enabled }}
securityContext: {{ omit $values.podSecurityContext "enabled" | toJson }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with index $values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
volumes:
  - {name: tmp, emptyDir: {}}
  - {name: config, configMap: {name: {{ include "troupe.fullname" (first .) | quote }}}}
  {{- range $name, $secret := last . }}
  - {name: {{ $name }}, secret: {secretName: {{ quote $secret }}, defaultMode: 0440}}
  {{- end }}
{{- end }}

{{/* The same for their containers. Ends in the list of mounts. */}}
{{- define "troupe.container" -}}
{{- $values := (first .).Values }}
{{- $image := $values.image }}
{{- $repository := list (($values.global).imageRegistry | default $image.registry) $image.repository | compact | join "/" }}
{{- $version := empty $image.digest | ternary (print ":" ($image.tag | default (first .).Chart.AppVersion)) (print "@" $image.digest) -}}
image: {{ print $repository $version | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
command: [/usr/share/troupe/container/troupe-pod]
terminationMessagePolicy: FallbackToLogsOnError
{{- if $values.containerSecurityContext.enabled }}
securityContext: {{ omit $values.containerSecurityContext "enabled" | toJson }}
{{- end }}
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  {{- range append (last . | keys | sortAlpha) "config" }}
  - {name: {{ . }}, mountPath: /etc/troupe-chart/{{ . }}, readOnly: true}
  {{- end }}
{{- end }}

{{- define "troupe.nodeContainer" -}}
{{ include "troupe.container" (list . (include "troupe.secrets" . | fromYaml)) }}
  - {name: data, mountPath: /var/lib/troupe}
  - {name: node-config, mountPath: /etc/troupe}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  {{- range .Values.extraEnvVars }}
  - {{ toJson . }}
  {{- end }}
resources: {{ toJson .Values.resources }}
{{- end }}

{{/* Kubernetes would expand $(NAME) in an argument. */}}
{{- define "troupe.argument" -}}
{{ replace "$" "$$" . | quote }}
{{- end }}

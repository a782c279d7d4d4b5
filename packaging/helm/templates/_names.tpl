{{- define "troupe.name" -}}
{{ .Values.nameOverride | default .Chart.Name }}
{{- end }}

{{/* A StatefulSet with a name of more than 52 characters cannot label its pods. */}}
{{- define "troupe.fullname" -}}
{{- $name := include "troupe.name" . }}
{{- $default := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) }}
{{- .Values.fullnameOverride | default $default | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "troupe.domain" -}}
{{ include "troupe.fullname" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The host names of the pods, separated by blanks. */}}
{{- define "troupe.hosts" -}}
{{- range until (int .Values.replicaCount) }}{{ if . }} {{ end }}{{ include "troupe.fullname" $ }}-{{ . }}.{{ include "troupe.domain" $ }}{{ end }}
{{- end }}

{{- define "troupe.instance" -}}
app.kubernetes.io/name: {{ include "troupe.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "troupe.selector" -}}
{{ include "troupe.instance" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* A map of strings, without its nulls. Labels and annotations must be strings, but --set makes a boolean of `false`. */}}
{{- define "troupe.strings" -}}
{{- $strings := dict }}
{{- range $key, $value := . }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $strings $key (include "troupe.value" $value) }}{{ end }}
{{- end }}
{{- toJson $strings }}
{{- end }}

{{/* Takes a list of the root context and further maps of labels. */}}
{{- define "troupe.labels" -}}
{{- $root := first . }}
{{- $labels := include "troupe.instance" $root | fromYaml }}
{{- range append (rest .) $root.Values.commonLabels }}{{ $labels = merge $labels (include "troupe.strings" . | fromJson) }}{{ end }}
{{- toJson $labels }}
{{- end }}

{{/* Takes a list of the root context, the suffix of the name, and further maps of labels. */}}
{{- define "troupe.metadata" -}}
name: {{ print (include "troupe.fullname" (first .)) (index . 1) | quote }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{ include "troupe.labels" (prepend (rest (rest .)) (first .)) }}
{{- end }}

{{- define "troupe.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (.Values.serviceAccount.create | ternary (include "troupe.fullname" .) "default") | quote }}
{{- end }}

{{/* The container's ports for clients, by name. */}}
{{- define "troupe.clientPorts" -}}
{{ if not .Values.service.disableBaseClientPort }}client: 2181{{ end }}
{{ if .Values.tls.client.enabled }}tls: 3181{{ end }}
{{ if .Values.actorPort.enabled }}actor: 4181{{ end }}
{{- end }}

// Runs `validate` in the working directory, for the tests of charts and deliveries.
import { validateManifests } from '../../../checkers/index.ts';

export const validate = (options = {}) =>
  validateManifests({ paths: '.', ignoreMissingSchemas: true, ...options });

/** Returns lines such as `web/values.yaml:3 invalid-value`, with `warning` after a warning. */
export async function check(options = {}) {
  const { diagnostics, errors } = await validate(options);
  return [
    ...diagnostics.map(({ file, range, code, severity }) =>
      `${file}:${range?.line} ${code} ${severity === 'warning' ? severity : ''}`.trim(),
    ),
    ...errors,
  ];
}

/** Returns the files with one text replaced. */
export function edit(files, name, from, to) {
  if (!files[name].includes(from)) throw new Error(`${name} has no ${from}`);
  return { ...files, [name]: files[name].replace(from, to) };
}

export const chart = {
  'web/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n',
  'web/values.yaml': `image:
  name: web
  tag: v1
password: correct-horse
type: ClusterIP
port: 80
resources:
  limits:
    memory: 1Gi
`,
  'web/templates/_helpers.tpl': `{{- define "web.name" -}}
{{- printf "%s-web" .Release.Name | trunc 63 -}}
{{- end }}
{{- define "web.labels" -}}
app: {{ include "web.name" . }}
tier: front
{{- end }}
`,
  'web/templates/pod.yaml': `apiVersion: v1
kind: Pod
metadata:
  name: {{ include "web.name" . }}
  labels:
    {{- include "web.labels" . | nindent 4 }}
spec:
  containers:
    - name: web
      image: "{{ .Values.image.name }}:{{ .Values.image.tag }}"
      env:
        - name: PORT
          value: {{ .Values.port | quote }}
      {{- with .Values.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
`,
  'web/templates/service.yaml': `apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  type: {{ .Values.type }}
  ports:
    - port: {{ .Values.port }}
`,
};

/** Returns an Argo CD Application, by default one of `chart`. */
export const application = (name, source = 'path: web') => `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: ${name}
spec:
  project: default
  destination: {server: https://kubernetes.default.svc, namespace: apps}
  source:
    repoURL: https://example.com/acme/platform.git
    ${source}
`;

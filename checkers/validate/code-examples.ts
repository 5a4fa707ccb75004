// A failing example and its fix for each diagnostic code of client/diagnostics/codes.ts, such as
// `unknown-field`. `npm run docs` prints the examples in docs/reference/validate-codes.md, and a
// test runs `validate` on each one before and after its fix. No command loads this file.
//
// Each file of an example is written as a diff. The constants at the top hold lines that several
// examples share. Those lines start with a space, which marks them as unchanged.
import type { DiagnosticCode } from '../../client/diagnostics/codes.ts';

export interface CodeExample {
  /**
   * The files of a repository, each written as a diff. A line that starts with `-` exists only
   * before the fix, and one with `+` only after it. Every other line starts with a space.
   */
  readonly files: Readonly<Record<string, string>>;
  /** The flags that `frontdesk validate .` needs to show the mistake. */
  readonly flags?: readonly string[];
  /**
   * Content that the reference cannot print. The files have a description such as `<2 MB of text>`,
   * and the test replaces that description with these bytes.
   */
  readonly unprintable?: Readonly<Record<string, Buffer>>;
}

const configMap = `
 apiVersion: v1
 kind: ConfigMap
 metadata:
   name: web`;

const pod = `
 apiVersion: v1
 kind: Pod
 metadata:
   name: web
 spec:
   containers:
     - name: web`;

const validPod = `${pod}
       image: nginx`;

const service = `
 apiVersion: v1
 kind: Service
 metadata:
   name: web
 spec:`;

const widget = `
 apiVersion: example.com/v1
 kind: Widget
 metadata:
   name: web`;

const widgetCrd = `
 apiVersion: apiextensions.k8s.io/v1
 kind: CustomResourceDefinition
 metadata:
   name: widgets.example.com
 spec:
   group: example.com
   names: {kind: Widget, plural: widgets}
   scope: Namespaced
   versions:
     - name: v1
       served: true
       storage: true
       schema:
         openAPIV3Schema:
           type: object`;

const fluxKustomization = (name: string, path: string): string => `
 apiVersion: kustomize.toolkit.fluxcd.io/v1
 kind: Kustomization
 metadata: {name: ${name}, namespace: flux-system}
 spec:
   interval: 10m
   prune: true
   sourceRef: {kind: GitRepository, name: flux-system}
   path: ${path}`;

/** Marks each line as one that the fix adds. */
const added = (lines: string): string => lines.replaceAll('\n ', '\n+');

export const codeExamples: Readonly<Record<DiagnosticCode, CodeExample>> = {
  syntax: {
    files: {
      'web.yaml': `${configMap}
 data:
-  greeting: Note: closed today
+  greeting: "Note: closed today"`,
    },
  },
  encoding: {
    files: {
      'web.yaml': `${configMap}
 data:
-  place: caf<é in Latin-1>
+  place: café`,
    },
    unprintable: { '<é in Latin-1>': Buffer.from('é', 'latin1') },
  },
  'too-large': {
    files: {
      'web.yaml': `${validPod}
-      args: [--catalog, <2 MB of text>]
+      args: [--catalog-file, /data/catalog.json]`,
    },
    unprintable: { '<2 MB of text>': Buffer.alloc(2_000_000, 'a') },
  },
  'repeated-key': {
    files: {
      'web.yaml': `${configMap}
 data:
   host: example.com
-data:
   mode: fast`,
    },
  },
  'not-an-object': {
    files: {
      'web.yaml': `
+apiVersion: v1
 kind: ConfigMap
 metadata:
   name: web`,
    },
  },
  'unknown-kind': {
    files: {
      'web.yaml': `
-apiVersion: policy/v1beta1
+apiVersion: policy/v1
 kind: PodDisruptionBudget
 metadata:
   name: web
 spec:
   maxUnavailable: 1`,
    },
  },
  'missing-schema': {
    files: {
      'web.yaml': widget,
      'crd.yaml': added(widgetCrd),
    },
  },
  'unknown-field': {
    files: {
      'web.yaml': `${pod}
-      imag: nginx
+      image: nginx`,
    },
  },
  'wrong-type': {
    files: {
      'web.yaml': `${configMap}
 data:
-  port: 8080
+  port: "8080"`,
    },
  },
  'missing-field': {
    files: {
      'web.yaml': `${pod}
+      image: nginx`,
    },
  },
  'invalid-value': {
    files: {
      'web.yaml': `${service}
   ports:
-    - port: 80800
+    - port: 8080`,
    },
  },
  'duplicate-value': {
    files: {
      'web.yaml': `${validPod}
-    - name: web
+    - name: cache
       image: redis`,
    },
  },
  'forbidden-field': {
    files: {
      'web.yaml': `${service}
-  type: ClusterIP
+  type: NodePort
   ports:
     - {port: 80, nodePort: 30080}`,
    },
  },
  'cel-rule': {
    files: {
      'web.yaml': `${widget}
-replicas: 2
+replicas: 3`,
      'crd.yaml': `${widgetCrd}
           properties:
             replicas:
               type: integer
               x-kubernetes-validations:
                 - {rule: self % 2 == 1, message: must be odd}`,
    },
  },
  'duplicate-object': {
    files: {
      'web.yaml': `${configMap}
 ---
 apiVersion: v1
 kind: ConfigMap
 metadata:
-  name: web
+  name: worker
 data:
   mode: fast`,
    },
  },
  'too-large-to-apply': {
    files: {
      'web.yaml': `${configMap}
+  annotations:
+    argocd.argoproj.io/sync-options: ServerSideApply=true
 data:
   dashboard: <300 kB of text>`,
    },
    unprintable: { '<300 kB of text>': Buffer.alloc(300_000, 'a') },
  },
  'missing-file': {
    files: {
      'kustomization.yaml': `
 resources:
-  - web.yml
+  - web.yaml`,
      'web.yaml': configMap,
    },
  },
  'missing-reference': {
    files: {
      'clusters/prod/web.yaml': `${fluxKustomization('web', './web')}
   dependsOn:
-    - name: flux-sytem
+    - name: flux-system`,
      'clusters/prod/sync.yaml': fluxKustomization('flux-system', './clusters/prod'),
      'web/web.yaml': `${configMap}
   namespace: default`,
    },
    flags: ['--ignore-missing-schemas'],
  },
  'undefined-variable': {
    files: {
      'clusters/prod/web.yaml': `${fluxKustomization('web', './web')}
   postBuild:
     substitute:
       HOST: example.com
+      PAGE: shop`,
      'clusters/prod/sync.yaml': fluxKustomization('flux-system', './clusters/prod'),
      'web/web.yaml': `${configMap}
   namespace: default
 data:
   url: https://\${HOST}/\${PAGE}`,
    },
    flags: ['--ignore-missing-schemas'],
  },
  'build-failed': {
    files: {
      'kustomization.yaml': `
 resources: [web.yaml]
 replicas:
-  - {name: wbe, count: 3}
+  - {name: web, count: 3}`,
      'web.yaml': `
 apiVersion: apps/v1
 kind: Deployment
 metadata:
   name: web
 spec:
   selector: {matchLabels: {app: web}}
   template:
     metadata: {labels: {app: web}}
     spec: {containers: [{name: web, image: nginx}]}`,
    },
  },
  'load-restriction': {
    files: {
      'prod/kustomization.yaml': `
 resources:
-  - ../base/web.yaml
+  - ../base`,
      'base/kustomization.yaml': `
+resources: [web.yaml]`,
      'base/web.yaml': configMap,
    },
  },
  'not-built': {
    files: {
      'prod/kustomization.yaml': `
 resources:
-  - https://git.example.com/acme/base
+  - ../base`,
      'base/kustomization.yaml': `
+resources: [web.yaml]`,
      'base/web.yaml': added(configMap),
    },
  },
  'no-effect': {
    files: {
      'kustomization.yaml': `
 resources: [web.yaml]
 images:
-  - {name: ngnix, newTag: "1.29"}
+  - {name: nginx, newTag: "1.29"}`,
      'web.yaml': validPod,
    },
  },
  'generated-name-not-used': {
    files: {
      'kustomization.yaml': `
+namespace: shop
 resources: [web.yaml]
 configMapGenerator:
   - {name: settings, namespace: shop, literals: [MODE=fast]}`,
      'web.yaml': `${validPod}
       envFrom:
         - configMapRef: {name: settings}`,
    },
  },
  'literal-env-value': {
    files: {
      'settings.env': `
-MODE="fast"
+MODE=fast`,
      'kustomization.yaml': `
 configMapGenerator:
   - {name: settings, envs: [settings.env]}`,
    },
  },
  'dropped-field': {
    files: {
      'web.yaml': `${validPod}
-  hostnameOverride: shop
+  hostname: shop`,
    },
    flags: ['--kubernetes-version=1.34'],
  },
  'cluster-dependent': {
    files: {
      'web.yaml': `${service}
   type: NodePort
   ports:
-    - {port: 80, nodePort: 8080}
+    - {port: 80, nodePort: 30080}`,
    },
  },
  'server-warning': {
    files: {
      'web.yaml': `${validPod}
   nodeSelector:
-    beta.kubernetes.io/os: linux
+    kubernetes.io/os: linux`,
    },
  },
};

// Facts about other projects, for the checkers. None of their controllers runs in the test cluster,
// so a check looks up what they would do. For example, a Pod's Secret is not missing if a
// cert-manager Certificate names it in `spec.secretName`. To teach the checks about a project, add
// a row with its documentation.
import {
  getBool,
  getString,
  getStringMap,
  isSet,
} from '../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';

/** An object that a controller creates from one of the user's objects, its input. */
export interface CreatedObject {
  readonly kind: 'ConfigMap' | 'Secret' | 'ServiceAccount';
  /** The type of the input: `Kind.group` for a custom resource, and `Kind` for a built-in one. */
  readonly inputType: string;
  /** The names of the objects that the controller creates for this input. */
  readonly namesOf: (input: KubeObject) => readonly string[];
  /** The keys that the created object may have, if they are known. */
  readonly keysOf?: (input: KubeObject) => readonly string[];
}

/** A field of a custom resource that refers to another object. */
export interface CustomReference {
  /** The path from `spec` to the reference, through any lists. */
  readonly path: string;
  /** The kind and the group of the target, unless the reference names them. */
  readonly kind: string;
  readonly group?: string;
  /** Whether the target usually belongs to the cluster, and is shared by many installations. */
  readonly isShared?: boolean;
  /**
   * Whether the target is often defined outside the checked files, as a Flux GitRepository is. Its
   * absence is then a mistake only if the checked files have an object with a similar name, or with
   * the same name in another namespace, or if they describe a whole cluster of Flux.
   */
  readonly isOftenElsewhere?: boolean;
  /** Whether `spec.selector` selects the targets. The path then leads to their port names. */
  readonly usesSelector?: boolean;
}

type Annotations = Readonly<Record<string, string>>;

export interface KnownProject {
  readonly name: string;
  /** The documentation that the row follows. */
  readonly source: string;
  /** The objects that its controller would create. */
  readonly creates?: readonly CreatedObject[];
  /** The references of each type of custom resource. */
  readonly references?: Readonly<Record<string, readonly CustomReference[]>>;
  /** The types whose `spec.rules[].backendRefs` name Services. */
  readonly routeTypes?: readonly string[];
  /** The kinds for which an operator runs servers, and creates objects that it names after them. */
  readonly serverKinds?: readonly string[];
  /**
   * Returns true if the project restarts a workload with these annotations when `config`, a
   * ConfigMap or Secret, changes.
   */
  readonly restartsWorkload?: (annotations: Annotations, config: KubeObject) => boolean;
  /** Returns true if the project deletes an object with these annotations before changing it. */
  readonly replacesObject?: (annotations: Annotations) => boolean;
  /** An Ingress backend with this port name does not refer to a Service. */
  readonly placeholderPort?: string;
  /** The start of the names of the ClusterRoles that it adds to a cluster. */
  readonly clusterRolePrefix?: string;
  /** Returns true if the binding is the project's own, and the account's component is optional. */
  readonly bindsOptionalAccount?: (binding: JsonObject, account: string) => boolean;
  /** The names of the objects that it has in kube-system. */
  readonly systemObjects?: readonly string[];
  /** The values of the labels `k8s-app` and `component` on its Pods in kube-system. */
  readonly systemPods?: readonly string[];
  /** The scope of its types, where a guess from the manifests could be wrong. */
  readonly scopes?: Readonly<Record<string, 'Cluster' | 'Namespaced'>>;
}

/** Returns the objects at a path below `spec`, which may pass through lists. */
export function objectsInSpec(object: JsonObject, path: string): JsonObject[] {
  let found = [object];
  for (const key of ['spec', ...path.split('.')])
    found = found.flatMap((parent) => [parent[key]].flat().filter(isJsonObject));
  return found;
}

const stringsInSpec = (object: JsonObject, path: string, field: string): string[] =>
  objectsInSpec(object, path).map((parent) => getString(parent, field));

const ownName = (input: KubeObject): string[] => [getString(input, 'metadata', 'name')];

const secretAt = (path: string): CustomReference => ({ path, kind: 'Secret' });

/** Whether an annotation asks cert-manager for the certificates of an Ingress or a Gateway. */
function hasIssuer(input: KubeObject): boolean {
  const annotations = getStringMap(input, 'metadata', 'annotations');
  return (
    annotations['kubernetes.io/tls-acme'] === 'true' ||
    'cert-manager.io/issuer' in annotations ||
    'cert-manager.io/cluster-issuer' in annotations
  );
}

function certificateKeysOf(input: KubeObject): string[] {
  const keys = ['tls.crt', 'tls.key', 'ca.crt'];
  if (isSet(input, 'spec', 'keystores', 'jks')) keys.push('keystore.jks', 'truststore.jks');
  if (isSet(input, 'spec', 'keystores', 'pkcs12')) keys.push('keystore.p12', 'truststore.p12');
  for (const format of stringsInSpec(input, 'additionalOutputFormats', 'type'))
    keys.push(format === 'DER' ? 'key.der' : 'tls-combined.pem');
  return keys;
}

/** A Prometheus monitor refers to the objects that it scrapes, and to Secrets with credentials. */
const monitorReferences = (scrapedKind: string, endpointsPath: string): CustomReference[] => [
  { path: endpointsPath, kind: scrapedKind, usesSelector: true },
  secretAt(`${endpointsPath}.basicAuth.username`),
  secretAt(`${endpointsPath}.basicAuth.password`),
  secretAt(`${endpointsPath}.authorization.credentials`),
];

const kedaTriggers: CustomReference = {
  path: 'triggers.authenticationRef',
  kind: 'TriggerAuthentication',
  group: 'keda.sh',
};

const fluxSourceAt = (path: string): CustomReference => ({
  path,
  kind: 'GitRepository',
  group: 'source.toolkit.fluxcd.io',
  isOftenElsewhere: true,
});

const fluxDependencies = (kind: string, group: string): CustomReference => ({
  path: 'dependsOn',
  kind,
  group,
  isOftenElsewhere: true,
});

/**
 * The controllers that `flux install` leaves out by default. See
 * https://fluxcd.io/flux/installation/configuration/optional-components/.
 */
const optionalFluxControllers = [
  'image-automation-controller',
  'image-reflector-controller',
  'source-watcher',
];

/** `flux install` generates the same subjects, whichever components it installs. */
const bindsOptionalFluxController = (binding: JsonObject, account: string): boolean =>
  getString(binding, 'metadata', 'labels', 'app.kubernetes.io/part-of') === 'flux' &&
  /^(crd-controller|cluster-reconciler)(-|$)/.test(getString(binding, 'metadata', 'name')) &&
  optionalFluxControllers.includes(account);

const parentGateways: CustomReference = {
  path: 'parentRefs',
  kind: 'Gateway',
  group: 'gateway.networking.k8s.io',
  isShared: true,
};

function reloaderRestarts(workloadAnnotations: Annotations, config: KubeObject): boolean {
  const { kind, metadata } = config;
  const isOn = (key: string): boolean => workloadAnnotations[key] === 'true';
  const kindPrefix = `${kind.toLowerCase()}.reloader.stakater.com`;
  const listedNames = workloadAnnotations[`${kindPrefix}/reload`]?.split(',') ?? [];
  const configMatchesSearch =
    getString(metadata, 'annotations', 'reloader.stakater.com/match') === 'true';
  return (
    isOn('reloader.stakater.com/auto') ||
    isOn(`${kindPrefix}/auto`) ||
    (isOn('reloader.stakater.com/search') && configMatchesSearch) ||
    listedNames.some((name) => name.trim() === metadata.name)
  );
}

/**
 * Returns the ServiceAccount that the OpenTelemetry Operator creates for a component, such as
 * `otel-collector` for the resource `otel`. It creates none if the component's settings, which are
 * at `path` below `spec`, name a `serviceAccount`.
 */
function openTelemetryAccounts(
  input: KubeObject,
  component: string,
  path: readonly string[] = [],
): string[] {
  if (getString(input, 'spec', ...path, 'serviceAccount') !== '') return [];
  return [`${getString(input, 'metadata', 'name')}-${component}`];
}

function collectorAccountsOf(input: KubeObject): string[] {
  const accounts = openTelemetryAccounts(input, 'collector');
  if (getBool(input, 'spec', 'targetAllocator', 'enabled'))
    accounts.push(...openTelemetryAccounts(input, 'targetallocator', ['targetAllocator']));
  return accounts;
}

export const knownProjects: readonly KnownProject[] = [
  {
    name: 'Argo CD',
    source: 'https://argo-cd.readthedocs.io/en/stable/user-guide/sync-options/',
    replacesObject: (annotations) =>
      'argocd.argoproj.io/hook' in annotations ||
      annotations['argocd.argoproj.io/sync-options']?.includes('Force=true') === true,
  },
  {
    name: 'AWS Load Balancer Controller',
    source:
      'https://kubernetes-sigs.github.io/aws-load-balancer-controller/latest/guide/ingress/annotations/',
    placeholderPort: 'use-annotation',
  },
  {
    name: 'cert-manager',
    source: 'https://cert-manager.io/docs/usage/certificate/',
    creates: [
      {
        kind: 'Secret',
        inputType: 'Certificate.cert-manager.io',
        namesOf: (input) => [getString(input, 'spec', 'secretName')],
        keysOf: certificateKeysOf,
      },
      {
        kind: 'Secret',
        inputType: 'Ingress',
        namesOf: (input) => (hasIssuer(input) ? stringsInSpec(input, 'tls', 'secretName') : []),
        keysOf: certificateKeysOf,
      },
      {
        kind: 'Secret',
        inputType: 'Gateway.gateway.networking.k8s.io',
        namesOf: (input) =>
          hasIssuer(input) ? stringsInSpec(input, 'listeners.tls.certificateRefs', 'name') : [],
        keysOf: certificateKeysOf,
      },
    ],
    references: {
      'Certificate.cert-manager.io': [
        { path: 'issuerRef', kind: 'Issuer', group: 'cert-manager.io', isShared: true },
      ],
      'Issuer.cert-manager.io': [secretAt('ca')],
    },
    scopes: { 'ClusterIssuer.cert-manager.io': 'Cluster' },
  },
  {
    name: 'Elastic Cloud on Kubernetes',
    source: 'https://www.elastic.co/docs/deploy-manage/deploy/cloud-on-k8s/accessing-services',
    serverKinds: ['Elasticsearch', 'Kibana'],
  },
  {
    name: 'External Secrets Operator',
    source: 'https://external-secrets.io/latest/api/externalsecret/',
    scopes: { 'ClusterSecretStore.external-secrets.io': 'Cluster' },
    creates: [
      {
        kind: 'Secret',
        inputType: 'ExternalSecret.external-secrets.io',
        namesOf: (input) => [
          getString(input, 'spec', 'target', 'name') || getString(input, 'metadata', 'name'),
        ],
      },
    ],
  },
  {
    name: 'Flux',
    source: 'https://fluxcd.io/flux/components/kustomize/kustomizations/',
    references: {
      'HelmChart.source.toolkit.fluxcd.io': [fluxSourceAt('sourceRef')],
      'HelmRelease.helm.toolkit.fluxcd.io': [
        fluxSourceAt('chartRef'),
        fluxSourceAt('chart.spec.sourceRef'),
        fluxDependencies('HelmRelease', 'helm.toolkit.fluxcd.io'),
      ],
      'Kustomization.kustomize.toolkit.fluxcd.io': [
        fluxSourceAt('sourceRef'),
        fluxDependencies('Kustomization', 'kustomize.toolkit.fluxcd.io'),
      ],
    },
    replacesObject: (annotations) =>
      annotations['kustomize.toolkit.fluxcd.io/force']?.toLowerCase() === 'enabled',
    bindsOptionalAccount: bindsOptionalFluxController,
  },
  {
    name: 'Gateway API',
    source: 'https://gateway-api.sigs.k8s.io/reference/spec/',
    references: {
      'Gateway.gateway.networking.k8s.io': [secretAt('listeners.tls.certificateRefs')],
      'GRPCRoute.gateway.networking.k8s.io': [parentGateways],
      'HTTPRoute.gateway.networking.k8s.io': [parentGateways],
    },
    scopes: { 'GatewayClass.gateway.networking.k8s.io': 'Cluster' },
    routeTypes: ['GRPCRoute.gateway.networking.k8s.io', 'HTTPRoute.gateway.networking.k8s.io'],
  },
  {
    name: 'Grafana Operator',
    source: 'https://grafana.github.io/grafana-operator/docs/',
    serverKinds: ['Grafana'],
  },
  {
    name: 'KEDA',
    source: 'https://keda.sh/docs/latest/reference/scaledobject-spec/',
    references: {
      'ScaledObject.keda.sh': [{ path: 'scaleTargetRef', kind: 'Deployment' }, kedaTriggers],
      'ScaledJob.keda.sh': [kedaTriggers],
      'TriggerAuthentication.keda.sh': [secretAt('secretTargetRef')],
    },
    scopes: { 'ClusterTriggerAuthentication.keda.sh': 'Cluster' },
  },
  {
    name: 'Keycloak Operator',
    source: 'https://www.keycloak.org/operator/basic-deployment',
    serverKinds: ['Keycloak'],
  },
  {
    name: 'kubeadm',
    source: 'https://kubernetes.io/docs/reference/setup-tools/kubeadm/implementation-details/',
    systemObjects: ['coredns', 'kube-dns', 'kube-proxy'],
    systemPods: [
      'etcd',
      'kube-apiserver',
      'kube-controller-manager',
      'kube-dns',
      'kube-proxy',
      'kube-scheduler',
    ],
  },
  {
    name: 'OpenTelemetry Operator',
    source:
      'https://github.com/open-telemetry/opentelemetry-helm-charts/blob/main/charts/opentelemetry-kube-stack/templates/clusterrole.yaml',
    creates: [
      {
        kind: 'ServiceAccount',
        inputType: 'OpenTelemetryCollector.opentelemetry.io',
        namesOf: collectorAccountsOf,
      },
      {
        kind: 'ServiceAccount',
        inputType: 'OpAMPBridge.opentelemetry.io',
        namesOf: (input) => openTelemetryAccounts(input, 'opamp-bridge'),
      },
    ],
  },
  {
    name: 'Postgres Operator',
    source: 'https://postgres-operator.readthedocs.io/en/latest/user/',
    serverKinds: ['Postgres', 'postgresql'],
  },
  {
    name: 'OpenShift',
    source: 'https://github.com/openshift/service-ca-operator',
    creates: [
      {
        kind: 'Secret',
        inputType: 'Service',
        namesOf: ({ metadata }) => [
          getString(metadata, 'annotations', 'service.beta.openshift.io/serving-cert-secret-name'),
        ],
      },
    ],
    clusterRolePrefix: 'system:openshift:',
  },
  {
    name: 'Prometheus Operator',
    source: 'https://prometheus-operator.dev/docs/api-reference/api/',
    references: {
      'ServiceMonitor.monitoring.coreos.com': monitorReferences('Service', 'endpoints'),
      'PodMonitor.monitoring.coreos.com': monitorReferences('Pod', 'podMetricsEndpoints'),
    },
    serverKinds: ['Alertmanager', 'Prometheus'],
  },
  {
    name: 'Redis Operator',
    source: 'https://github.com/OT-CONTAINER-KIT/redis-operator',
    serverKinds: ['Redis'],
  },
  {
    name: 'Reloader',
    source: 'https://github.com/stakater/Reloader',
    restartsWorkload: reloaderRestarts,
  },
  {
    name: 'Sealed Secrets',
    source: 'https://github.com/bitnami-labs/sealed-secrets',
    creates: [{ kind: 'Secret', inputType: 'SealedSecret.bitnami.com', namesOf: ownName }],
  },
  {
    name: 'Secrets Store CSI Driver',
    source: 'https://secrets-store-csi-driver.sigs.k8s.io/topics/sync-as-kubernetes-secret',
    scopes: { 'SecretProviderClass.secrets-store.csi.x-k8s.io': 'Namespaced' },
    creates: [
      {
        kind: 'Secret',
        inputType: 'SecretProviderClass.secrets-store.csi.x-k8s.io',
        namesOf: (input) => stringsInSpec(input, 'secretObjects', 'secretName'),
      },
    ],
  },
  {
    name: 'Strimzi',
    source: 'https://strimzi.io/docs/operators/latest/deploying',
    serverKinds: ['Kafka'],
  },
  {
    name: 'trust-manager',
    source: 'https://cert-manager.io/docs/trust/trust-manager/',
    scopes: { 'Bundle.trust.cert-manager.io': 'Cluster' },
    creates: [{ kind: 'ConfigMap', inputType: 'Bundle.trust.cert-manager.io', namesOf: ownName }],
  },
  {
    name: 'Vault Secrets Operator',
    source: 'https://developer.hashicorp.com/vault/docs/deploy/kubernetes/vso/api-reference',
    creates: ['VaultDynamicSecret', 'VaultPKISecret', 'VaultStaticSecret'].map((inputKind) => ({
      kind: 'Secret',
      inputType: `${inputKind}.secrets.hashicorp.com`,
      namesOf: (input) => stringsInSpec(input, 'destination', 'name'),
    })),
  },
  {
    name: 'Vertical Pod Autoscaler',
    source: 'https://kubernetes.io/docs/concepts/workloads/autoscaling/vertical-pod-autoscale/',
    references: {
      'VerticalPodAutoscaler.autoscaling.k8s.io': [{ path: 'targetRef', kind: 'Deployment' }],
    },
  },
  {
    name: 'Wave',
    source: 'https://github.com/wave-k8s/wave',
    restartsWorkload: (annotations) =>
      annotations['wave.pusher.com/update-on-config-change'] === 'true',
  },
];

// The fields of a kustomization, and what each uses its paths for.
// https://kubectl.docs.kubernetes.io/references/kustomize/kustomization/

export const kustomizationNames = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

/** A `plugin` is the configuration of a generator, a transformer or a validator. */
export type PathRole = 'resource' | 'component' | 'plugin' | 'patch' | 'data' | 'configuration';

/** Maps the members of a field that hold paths to their role. `''` is the field itself. */
type PathMembers = Readonly<Record<string, PathRole>>;

export interface KustomizationField {
  readonly type: 'string' | 'list' | 'map';
  readonly paths?: PathMembers;
  /** Whether the effect of the field is known without running kustomize. */
  readonly needsNoBuild?: boolean;
  /** Whether the field leaves each object as it is. */
  readonly keepsObjects?: boolean;
  readonly needsHelm?: boolean;
}

const generatorPaths: PathMembers = { files: 'data', envs: 'data', env: 'data' };

export const kustomizationFields: Readonly<Record<string, KustomizationField>> = {
  apiVersion: { type: 'string', needsNoBuild: true, keepsObjects: true },
  kind: { type: 'string', needsNoBuild: true, keepsObjects: true },
  metadata: { type: 'map', keepsObjects: true },
  resources: { type: 'list', paths: { '': 'resource' }, needsNoBuild: true, keepsObjects: true },
  bases: { type: 'list', paths: { '': 'resource' }, needsNoBuild: true, keepsObjects: true },
  components: { type: 'list', paths: { '': 'component' } },
  generators: { type: 'list', paths: { '': 'plugin' } },
  transformers: { type: 'list', paths: { '': 'plugin' } },
  validators: { type: 'list', paths: { '': 'plugin' } },
  // Before version 5, kustomize also took a plain path here.
  patches: { type: 'list', paths: { '': 'patch', path: 'patch' } },
  patchesJson6902: { type: 'list', paths: { path: 'patch' } },
  patchesStrategicMerge: { type: 'list', paths: { '': 'patch' } },
  configMapGenerator: { type: 'list', paths: generatorPaths },
  secretGenerator: { type: 'list', paths: generatorPaths },
  generatorOptions: { type: 'map' },
  helmCharts: {
    type: 'list',
    paths: { valuesFile: 'data', additionalValuesFiles: 'data' },
    needsHelm: true,
  },
  helmChartInflationGenerator: { type: 'list', needsHelm: true },
  helmGlobals: { type: 'map' },
  configurations: { type: 'list', paths: { '': 'configuration' } },
  crds: { type: 'list', paths: { '': 'configuration' } },
  openapi: { type: 'map', paths: { path: 'configuration' } },
  replacements: { type: 'list', paths: { path: 'configuration' } },
  namespace: { type: 'string', needsNoBuild: true },
  namePrefix: { type: 'string' },
  nameSuffix: { type: 'string' },
  labels: { type: 'list' },
  commonLabels: { type: 'map' },
  commonAnnotations: { type: 'map' },
  images: { type: 'list' },
  imageTags: { type: 'list' },
  replicas: { type: 'list' },
  vars: { type: 'list' },
  buildMetadata: { type: 'list' },
  sortOptions: { type: 'map', keepsObjects: true },
};

/** The paths in the configuration of a built-in plugin, such as a PatchTransformer. */
export const builtInPluginPaths: PathMembers = {
  path: 'patch',
  paths: 'patch',
  'replacements.path': 'configuration',
  targetFilePath: 'configuration',
  ...generatorPaths,
};

/** Go's JSON decoder, and therefore kustomize, ignores the case of a key. */
export const foldKey = (key: string): string =>
  (/[^ -~]/.test(key) ? key.normalize('NFKC') : key).toLowerCase();

const fieldsByFoldedName = new Map(
  Object.entries(kustomizationFields).map(([name, field]) => [foldKey(name), field]),
);

export const findKustomizationField = (name: string): KustomizationField | undefined =>
  fieldsByFoldedName.get(foldKey(name));

/** The role of each path of a kustomization, by a name such as `patches.path`. */
export const kustomizationPaths: PathMembers = Object.fromEntries(
  Object.entries(kustomizationFields).flatMap(([name, { paths = {} }]) =>
    Object.entries(paths).map(([member, role]) => [member ? `${name}.${member}` : name, role]),
  ),
);

/** Only these may name another kustomization. Every other path is that of a file. */
export const mayBeDirectory = (role: PathRole): boolean =>
  role === 'resource' || role === 'component' || role === 'plugin';

/** https://github.com/kubernetes-sigs/kustomize/blob/master/examples/remoteBuild.md */
export const remoteBase = /^(git::|[\w+.-]+:\/\/|[\w.-]+@|github\.com[/:])/i;

/** The `namespace` of a kustomization fills in some of these. */
export const namespacedReferences: Readonly<Record<string, string>> = {
  ClusterRoleBinding: 'subjects',
  MutatingWebhookConfiguration: 'webhooks.clientConfig.service',
  ValidatingWebhookConfiguration: 'webhooks.clientConfig.service',
  APIService: 'spec.service',
  CustomResourceDefinition: 'spec.conversion.webhook.clientConfig.service',
};

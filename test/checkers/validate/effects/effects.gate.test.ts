import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { check, validate } from '../check.ts';

putProgramsOnPath();

const pod = (name, image = 'example.com/shop', rest = '') => `apiVersion: v1
kind: Pod
metadata: {name: ${name}}
spec:
  containers:
    - name: main
      image: ${image}
${rest}`;

const base = { 'base/kustomization.yaml': 'resources: [pod.yaml]', 'base/pod.yaml': pod('shop') };
const overlay = (text, directory = 'prod') => ({
  ...base,
  [`${directory}/kustomization.yaml`]: `resources: [../base]\n${text}`,
});
const patchFor = (target) => `patches:
  - patch: '- {op: add, path: /spec/hostname, value: a}'
    target: ${target}
`;
const component = (text) => ({
  'part/kustomization.yaml': `apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n${text}`,
});

describe('an edit without effect', () => {
  it.each([
    ['name', patchFor('{kind: Pod, name: shopp}'), 4, 'did you mean "shop"?'],
    ['kind', patchFor('{kind: pod, name: shop}'), 4, 'did you mean "Pod"?'],
    ['namespace', patchFor('{kind: Pod, namespace: mail}'), 4, 'the namespace could be default'],
    [
      'image',
      'images:\n  - {name: example.com/shpo, newTag: v2}',
      3,
      'did you mean "example.com/shop"?',
    ],
    [
      'replacement',
      `replacements:
  - source: {kind: Pod}
    targets:
      - select: {name: shopp}
        fieldPaths: [spec.containers.0.name]`,
      5,
      'did you mean "shop"?',
    ],
    [
      'name in patchesJson6902',
      patchFor('{kind: Pod, name: shopp}').replace('patches', 'patchesJson6902'),
      4,
      'did you mean "shop"?',
    ],
    ['prefix', `${patchFor('{name: a-shop}')}namePrefix: a-`, 4, 'did you mean "shop"?'],
    [
      'time of a namespace',
      `${patchFor('{namespace: prod}')}namespace: prod`,
      4,
      'the patch is applied before this kustomization sets the namespace',
    ],
    ['registry', 'images:\n  - {name: shop, newTag: v2}', 3, 'did you mean "example.com/shop"?'],
  ])('is a warning at the wrong %s', async (_, text, line, hint) => {
    useFiles(overlay(text));
    const { ok, diagnostics } = await validate();
    expect(ok).toBe(true);
    expect(diagnostics).toMatchObject([
      { file: 'prod/kustomization.yaml', range: { line }, code: 'no-effect', hint },
    ]);
  });

  it('has a fix for a typo, and can be ignored', async () => {
    useFiles(overlay(patchFor('{kind: Pod, name: shopp}')));
    expect((await validate()).diagnostics[0].fixes[0].edits[0].text).toBe('shop');
    expect(await check({ ignore: 'no-effect' })).toEqual([]);
  });

  it('is found for an image that a base has renamed', async () => {
    useFiles({
      ...overlay('images: [{name: example.com/shop, newTag: v2}]'),
      'base/kustomization.yaml':
        'resources: [pod.yaml]\nimages: [{name: example.com/shop, newName: mirror}]',
    });
    expect(await check()).toEqual(['prod/kustomization.yaml:2 no-effect warning']);
  });

  it('is not reported if only kustomize sees the match', async () => {
    // The label exists only between the two layers.
    useFiles({
      ...overlay(`patches:
  - patch: '- {op: remove, path: /metadata/labels}'
    target: {labelSelector: tier=front}`),
      'base/kustomization.yaml': 'resources: [pod.yaml]\nlabels: [{pairs: {tier: front}}]',
    });
    expect(await check()).toEqual([]);
  });

  it('is not reported if a Flux Kustomization undoes the edit', async () => {
    useFiles({
      // The label exists only while this layer is built.
      ...overlay(`${patchFor('{labelSelector: tier=front}')}  - patch: '- {op: remove, path: /metadata/labels}'
    target: {kind: Pod}`),
      'base/kustomization.yaml':
        'resources: [pod.yaml]\nnamespace: shop\nlabels: [{pairs: {tier: front}}]',
      'cluster/shop.yaml': `apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: shop, namespace: flux-system}
spec:
  interval: 1m
  prune: true
  path: ./prod
  sourceRef: {kind: GitRepository, name: flux-system}
  patches: [{target: {kind: Pod}, patch: '- {op: remove, path: /spec/hostname}'}]`,
    });
    expect(await check({ ignoreMissingSchemas: true })).toEqual([]);
  });

  it('is reported for a Component only if it matches in none of its roots, which all are built', async () => {
    const files = { ...overlay('components: [../part]'), ...component(patchFor('{name: mail}')) };
    const other = (resources) => ({
      'mail/kustomization.yaml': `resources: [${resources}]\ncomponents: [../part]`,
      'mail/pod.yaml': pod('mail'),
    });
    useFiles(files);
    expect(await check()).toEqual(['part/kustomization.yaml:5 no-effect warning']);
    useFiles({ ...files, ...other('pod.yaml') });
    expect(await check()).toEqual([]);
    expect(await check({ exclude: 'mail/' })).toEqual([]);
    expect(await check({ paths: [], kustomize: 'prod' })).toEqual([]);
    useFiles({ ...files, ...other('https://example.invalid/mail.yaml') });
    expect(await check()).toEqual(['mail/kustomization.yaml:1 not-built warning']);
  });
});

describe('a strategic merge patch', () => {
  it('has an error at a misspelled merge key, although the built object is valid', async () => {
    useFiles({
      ...overlay('patches: [{path: env.yaml}]'),
      'base/pod.yaml': pod('shop', 'shop', '      env: [{name: A, value: a}]'),
      'prod/env.yaml': pod('shop', 'shop', '      env:\n        - {nmae: B, value: b}'),
    });
    expect(await check()).toEqual(['prod/env.yaml:9 unknown-field']);
  });

  it('may delete an item', async () => {
    useFiles({
      ...overlay('patches: [{path: env.yaml}]'),
      'base/pod.yaml': pod('shop', 'shop', '      env: [{name: A, value: a}]'),
      'prod/env.yaml': pod('shop', 'shop', '      env: [{name: A, $patch: delete}]'),
    });
    expect(await check()).toEqual([]);
  });
});

describe('a generator', () => {
  const user = pod(
    'shop, namespace: shop',
    'shop',
    '      envFrom: [{configMapRef: {name: settings}}]',
  );
  const withGenerator = (fields) => ({
    'kustomization.yaml': `resources: [pod.yaml]\nconfigMapGenerator: [{name: settings, ${fields}}]`,
    'pod.yaml': user,
  });

  it('gives a warning at a reference that gets no hash', async () => {
    useFiles(withGenerator('literals: [A=a]'));
    expect(await check()).toEqual(['pod.yaml:8 generated-name-not-used warning']);
  });

  it.each(['namespace: shop', 'namespace: mail', 'options: {disableNameSuffixHash: true}'])(
    'gives none with %s',
    async (fields) => {
      useFiles(withGenerator(fields));
      expect(await check()).toEqual([]);
    },
  );

  it('gives a warning for the quotes and the comment of an env file, and does not show the value', async () => {
    useFiles({
      'kustomization.yaml': 'secretGenerator: [{name: shop, envs: [app.env]}]',
      'app.env':
        '# "a"\r\nPASSWORD="correct-horse"\r\nLIMIT=5 # a day\r\nCOLOR=#fff\r\nJSON={"a": "b"}\r\nTWO="a" "b"\r\n',
    });
    expect(await check()).toEqual([
      'app.env:2 literal-env-value warning',
      'app.env:3 literal-env-value warning',
    ]);
    expect(JSON.stringify(await validate())).not.toContain('correct-horse');
  });
});

it('names a manifest that the kustomization beside it does not list', async () => {
  useFiles({ ...base, 'base/other.yaml': pod('other'), 'base/notes.yaml': 'a: b' });
  expect((await validate()).unlistedFiles).toEqual(['base/other.yaml']);
});

it('does not blame a patch whose target is in another namespace', async () => {
  const patch = (namespace) => `  - {path: ${namespace}.yaml, target: {namespace: ${namespace}}}\n`;
  useFiles({
    'kustomization.yaml': `resources: [pods.yaml]\npatches:\n${patch('one')}${patch('two')}`,
    'pods.yaml': `${pod('a, namespace: one')}---\n${pod('a, namespace: two')}`,
    'one.yaml': '- {op: remove, path: /spec/containers/0/image}',
    'two.yaml': '- {op: replace, path: /spec/containers/0/image, value: httpd}',
  });
  expect(await check()).toEqual(['one.yaml:1 missing-field']);
});

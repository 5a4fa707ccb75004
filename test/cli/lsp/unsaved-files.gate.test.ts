// The diagnostics of a file that cannot be built, because it is being edited.
import { dump } from 'js-yaml';
import { putProgramsOnPath } from '../../checkers/try/programs-on-path.ts';
import { chart } from '../../checkers/validate/check.ts';
import { readInput } from '../../client/diagnostics/inputs.ts';
import { useFiles } from '../../support/use-files.ts';
import { describeShown, Editor } from './editor.ts';
import { deployment, fluxKustomization, imagePatch, overlay } from './manifests.ts';

putProgramsOnPath();

const file = 'base/web.yaml';
const base = { 'base/kustomization.yaml': 'resources: [web.yaml]' };
const withoutImage = deployment.replace(/ *image: .*\n/, '');
const withVariable = deployment.replace('nginx', '${IMAGE}');
const ociSource = { kind: 'OCIRepository', name: 'a' };
const toKustomizations = (patch) => [{ target: { kind: 'Kustomization' }, patch: dump(patch) }];

/** Each function returns the files that apply the patches to `file`. */
const layouts = {
  'an overlay': (patches) => ({
    ...base,
    'prod/kustomization.yaml': {
      resources: ['../base'],
      namePrefix: 'prod-',
      images: [{ name: 'nginx', newTag: 'v2' }],
      patches,
    },
  }),
  Flux: (patches) => ({ ...base, 'cluster/a.yaml': fluxKustomization('base', { patches }) }),
  'Flux without a kustomization': (patches) => ({
    'cluster/a.yaml': fluxKustomization('base', { patches }),
  }),
  'a component of Flux': (patches) => ({
    ...base,
    'cluster/a.yaml': fluxKustomization('base', { components: ['../extra'] }),
    'extra/kustomization.yaml': { kind: 'Component', patches },
  }),
  'a parent in Flux': (patches) => ({
    ...base,
    'cluster/a.yaml': fluxKustomization('teams', {
      patches: toKustomizations({
        kind: 'Kustomization',
        metadata: { name: 'a' },
        spec: { patches },
      }),
    }),
    'teams/a.yaml': fluxKustomization('base'),
  }),
  'an overlay of a Flux object': (patches) => ({
    ...base,
    'cluster/a.yaml': fluxKustomization('base'),
    'cluster/kustomization.yaml': {
      resources: ['a.yaml'],
      patches: toKustomizations([{ op: 'add', path: '/spec/patches', value: patches }]),
    },
  }),
  'Argo CD': (patches) => ({
    ...base,
    'cluster/a.yaml': {
      apiVersion: 'argoproj.io/v1alpha1',
      kind: 'Application',
      metadata: { name: 'a' },
      spec: { source: { path: 'base', kustomize: { patches } } },
    },
  }),
};

async function type(text, files) {
  useFiles({ [file]: deployment, ...files });
  const editor = await Editor.start();
  editor.open(file, text);
  return editor;
}

describe.each(Object.entries(layouts))('a missing field under %s', (_, layOut) => {
  it('is reported if the patch is for another object', async () => {
    const editor = await type(withoutImage, layOut([imagePatch('other')]));
    expect(await editor.summary()).toEqual([`${file}:14 missing-field`]);
    expect(await editor.notes(file)).toEqual([]);
  });

  it('gets only a note if the patch supplies it', async () => {
    const editor = await type(withoutImage, layOut([imagePatch('web')]));
    expect(await editor.summary()).toEqual([]);
    expect(await editor.notes(file)).toEqual([
      'missing fields are not reported while this file is unsaved',
    ]);
  });
});

it.each([
  [
    'a patch for another directory',
    `${fluxKustomization('base')}---\n${fluxKustomization('other', { patches: [imagePatch('web')] })}`,
    [`${file}:14 missing-field`],
  ],
  ['a component that cannot be read', fluxKustomization('base', { components: ['../${A}'] }), []],
])('a missing field under Flux with %s is judged for its own delivery', async (_, text, shown) => {
  const editor = await type(withoutImage, { ...base, 'cluster/a.yaml': text });
  expect(await editor.summary()).toEqual(shown);
});

describe('a delivery of the path ./', () => {
  const patches = [imagePatch('web')];
  const ofFlux = (spec: object): string => fluxKustomization('', { patches, ...spec });
  const ofGit = (url: string): string =>
    `${ofFlux({ sourceRef: { kind: 'GitRepository', name: 'a' } })}---\n${dump({ apiVersion: 'source.toolkit.fluxcd.io/v1', kind: 'GitRepository', metadata: { name: 'a' }, spec: { url } })}`;
  const ofArgo = (repoURL: string): string =>
    dump({
      apiVersion: 'argoproj.io/v1alpha1',
      kind: 'Application',
      spec: { source: { repoURL, path: '.', kustomize: { patches } } },
    });
  const [ownUrl, otherUrl] = ['https://git.test/acme/own', 'https://git.test/acme/other'];
  const typeUnder = (text: string): Promise<Editor> =>
    type(withoutImage, {
      'cluster/a.yaml': text,
      '.git/config': `[remote "origin"]\nurl = ${ownUrl}\n`,
    });

  it.each([
    ['an OCIRepository', ofFlux({ sourceRef: ociSource })],
    ['an OCIRepository with components', ofFlux({ sourceRef: ociSource, components: ['a'] })],
    [
      'an OCIRepository by default',
      `${ofFlux({ sourceRef: ociSource, path: undefined })}---\n${fluxKustomization('base')}`,
    ],
    ['another GitRepository', ofGit(otherUrl)],
    ['another repoURL', ofArgo(otherUrl)],
  ])('in %s hides no error', async (_, text) => {
    const editor = await typeUnder(text);
    expect(await editor.summary()).toEqual([`${file}:14 missing-field`]);
    expect(await editor.notes(file)).toEqual([]);
  });

  it.each([
    ['the source of flux bootstrap', ofFlux({})],
    ['this GitRepository', ofGit(ownUrl)],
    ['this repoURL', ofArgo(ownUrl)],
    ['a repoURL with a variable', ofArgo('{{url}}')],
  ])('in %s may supply a field', async (_, text) => {
    const editor = await typeUnder(text);
    expect(await editor.diagnostics(file)).toEqual([]);
  });
});

it.each([
  ['Flux', imagePatch('${APP}'), []],
  ['Flux without a kustomization', imagePatch('w${REST}'), []],
  ['Argo CD', imagePatch('{{ .name }}'), []],
  ['Flux', { ...imagePatch('web'), target: { labelSelector: 'app=${APP}' } }, []],
  ['Flux', { patch: deployment.replace('web', '${APP}') }, []],
  ['Flux', imagePatch('${APP}-db'), [`${file}:14 missing-field`]],
])('under %s, a target with a variable counts if it can match (%#)', async (name, patch, shown) => {
  const editor = await type(withoutImage, layouts[name]([patch]));
  expect(await editor.summary()).toEqual(shown);
});

it.each([
  ['missing fields and errors', layouts['Flux without a kustomization']([{ patch: deployment }])],
  [
    'errors',
    { 'base/kustomization.yaml': 'resources: [web.yaml]\nreplicas: [{name: web, count: 1}]' },
  ],
])('an invalid value that a build replaces gets a note about %s', async (subject, files) => {
  const editor = await type(deployment.replace('replicas: 2', 'replicas: -2'), files);
  expect(await editor.summary()).toEqual([]);
  expect(await editor.notes(file)).toEqual([
    `${subject} in overridden values are not reported while this file is unsaved`,
  ]);
});

it.each([
  ['prod-web', layouts['an overlay']([]), []],
  ['shop/web', { 'cluster/a.yaml': fluxKustomization('base', { targetNamespace: 'shop' }) }, []],
  [
    'prod-web',
    { ...layouts['an overlay']([]), 'dev/kustomization.yaml': 'resources: [../base]' },
    [`${file}:14 missing-field`],
  ],
])(
  'ignoring the built name %s has one result before and after a save (%#)',
  async (name, files, shown) => {
    const validate = { ignore: [`missing-field:Deployment/${name}`] };
    const editor = await type(withoutImage, { ...files, '.frontdesk.yaml': { validate } });
    expect(await editor.summary()).toEqual(shown);
    editor.save(file);
    expect(await editor.summary()).toEqual(shown);
  },
);

it('the target of an unsaved patch counts at the next keystroke in its base', async () => {
  const editor = await type(withoutImage, overlay);
  editor.open('prod/patch.yaml', `\n${overlay['prod/patch.yaml']}`);
  expect(await editor.summary()).toEqual([]);
  editor.replace('prod/patch.yaml', 'name: web', 'name: other');
  editor.splice(file, Infinity, Infinity, '---\n');
  expect(await editor.summary()).toEqual([`${file}:14 missing-field`]);
});

it.each(['an overlay', 'Flux'])('under %s, the mistakes of a plain file show', async (name) => {
  const editor = await type('', layouts[name]([imagePatch('unrelated')]));
  editor.open('plain.yaml', '');
  const show = async (where, text) => {
    editor.splice(where, 0, Infinity, text);
    return (await editor.diagnostics(where)).map(describeShown);
  };
  const inputs = [
    'custom-resources',
    'follow-on-errors',
    'formats',
    'incomplete.partial',
    'kinds',
    'number-formats',
    'repeated',
    'rule-hints',
    'syntax',
    'unknown-fields',
    'values',
    'warnings',
    'wrong-types',
  ];
  const hidden = [];
  let count = 0;
  for (const text of inputs.map((it) => readInput(`${it}.yaml`))) {
    const [plain, shown] = [await show('plain.yaml', text), await show(file, text)];
    hidden.push(...plain.filter((it) => !shown.includes(it)));
    count += plain.length;
  }
  expect(count).toBeGreaterThan(200);
  // Kustomize reads YAML 1.2, so it makes a string of this value, and the build is valid.
  expect(hidden).toEqual([expect.stringContaining('data.debug of ConfigMap unquoted')]);
});

it('an unquoted true shows, although kustomize quotes a yes in another object', async () => {
  const mapOf = (name, value) =>
    `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\ndata: {a: ${value}}\n`;
  const editor = await type(`${mapOf('a', 'true')}---\n${mapOf('b', 'yes')}`, overlay);
  expect(await editor.summary()).toEqual([`${file}:4 wrong-type`]);
});

it('a file counts as saved if another program changes it right after the save', async () => {
  const editor = await type(`# A comment\n${deployment}`, {});
  await editor.settle();
  editor.save(file);
  editor.writeToDisk(file, withoutImage);
  expect(await editor.summary()).toEqual([`${file}:14 missing-field`]);
});

describe('a skipped check', () => {
  const files = {
    ...overlay,
    ...chart,
    'cluster/a.yaml': fluxKustomization('shop'),
    'shop/web.yaml': deployment,
  };

  async function open(name, more = {}, options = {}) {
    useFiles({ ...files, ...more });
    const editor = await Editor.start(options);
    editor.open(name);
    return editor;
  }

  it.each([
    ['prod/patch.yaml', 'the kustomization is not built'],
    ['web/values.yaml', 'the chart is not rendered'],
    ['cluster/a.yaml', 'the delivery is not rendered'],
  ])('is noted in %s until that is saved', async (name, note) => {
    const editor = await open(name, { '.frontdesk.yaml': 'validate: {skip: [Kustomization]}' });
    editor.splice(name, 0, 0, '# A comment\n');
    expect(await editor.notes(name)).toEqual([`${note} while this file is unsaved`]);
    editor.save(name);
    expect(await editor.notes(name)).toEqual([]);
  });

  it('is noted in a saved file whose root has an unsaved one', async () => {
    const editor = await open(file);
    editor.open('prod/patch.yaml', '');
    editor.splice('prod/patch.yaml', 0, 0, `\n${overlay['prod/patch.yaml']}`);
    editor.save(file);
    expect(await editor.notes(file)).toEqual([
      'missing fields are not reported while a file of its root is unsaved',
    ]);
  });

  it.each([
    ['web/templates/pod.yaml', /not trusted$/, {}, { isTrusted: false }],
    [
      'web/templates/pod.yaml',
      /^web is not rendered, because/,
      {
        'web/Chart.yaml': `${chart['web/Chart.yaml']}dependencies: [{name: db, version: 1.0.0, repository: 'https://example.com'}]`,
      },
      {},
    ],
    ['web/other-values.yaml', /eachValues/, { 'web/other-values.yaml': 'port: 81' }, {}],
    [
      file,
      /, because prod\/kustomization.yaml was not built$/,
      { 'prod/kustomization.yaml': 'resources: [../base, absent]\npatches: [{path: patch.yaml}]' },
      {},
    ],
    [
      'prod/patches/a.yaml',
      /because no kustomization uses this patch$/,
      { 'prod/patches/a.yaml': withoutImage },
      {},
    ],
    [
      'extra/a.yaml',
      /because no kustomization includes this component$/,
      {
        'extra/a.yaml': withoutImage,
        'extra/kustomization.yaml': { kind: 'Component', resources: ['a.yaml'] },
      },
      {},
    ],
    [
      'shop/web.yaml',
      /because a delivery that is not rendered may patch this file$/,
      {
        'cluster/a.yaml': fluxKustomization('shop', {
          sourceRef: ociSource,
          patches: [imagePatch('web')],
        }),
      },
      {},
    ],
    [
      'shop/web.yaml',
      /^values with .* the delivery of this file is not rendered$/,
      {
        'cluster/a.yaml': fluxKustomization('shop', { sourceRef: ociSource }),
        'shop/web.yaml': withVariable,
      },
      {},
    ],
    [
      'shop/web.yaml',
      /^values with .* not trusted$/,
      { 'shop/web.yaml': withVariable },
      { isTrusted: false },
    ],
    [file, /incomplete: cannot read the CRDs/, { '.frontdesk.yaml': 'validate: {crds: [a]}' }, {}],
  ])('is noted in the saved %s as %s', async (name, note, more, options) => {
    const editor = await open(name, more, options);
    expect(await editor.notes(name)).toEqual([expect.stringMatching(note)]);
  });
});

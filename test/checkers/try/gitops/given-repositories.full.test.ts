// Runs `try` on the small Flux and Argo CD repositories of inputs/gitops/. Their results are those of
// the flux CLI, of kube-apiserver, or of the controllers' documentation.
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { commit, enterRepository, git } from '../cases/test-repository.ts';
import { fixture, runTry } from '../run-try.ts';

putProgramsOnPath();

function edit(file: string, from: string | RegExp, to: string): void {
  const text = readFileSync(file, 'utf8');
  writeFileSync(
    file,
    typeof from === 'string' ? text.replaceAll(from, to) : text.replace(from, to),
  );
}

/** The edits that a pull request makes to each repository, or to one of its cases. */
const changes: Record<string, () => void> = {
  'cluster-features': () => edit('apps/web/web.yaml', 'app: web', 'app: shop'),
  'prune/rename': () => edit('rename/all.yaml', 'name: db,', 'name: database,'),
  'prune/drop': () => rmSync('drop/db.yaml'),
  'prune/release': () => edit('release/all.yaml', /$/, '  releaseName: database\n'),
  'prune/argo': () => rmSync('apps/db', { recursive: true }),
  replace: () => {
    for (const file of ['once/job', 'db/db']) edit(`apps/${file}.yaml`, 'migrate:1', 'migrate:2');
    edit('apps/claim/claim.yaml', 'slow', 'fast');
  },
  'upgrade-options': () => {
    edit('unchanged/all.yaml', 'color: red', 'color: blue');
    for (const chart of ['web', 'operator']) edit(`charts/${chart}/Chart.yaml`, '1.0.0', '1.1.0');
    edit('charts/web/templates/all.yaml', 'web:1', 'web:2');
    for (const file of ['crds/widgets', 'templates/widget'])
      edit(`charts/operator/${file}.yaml`, 'size', 'count');
  },
};

async function run(name: string, ...flags: string[]) {
  const [input = '', path = ''] = name.split('/');
  enterRepository();
  cpSync(fixture(`inputs/gitops/${input}/repo`), '.', { recursive: true });
  if (input === 'apply-mode') edit('apps/large/crd.yaml', 'PADDING', 'x'.repeat(270_000));
  git('remote', 'add', 'origin', 'https://git.example.test/acme/fleet');
  commit();
  const change = changes[name] ?? changes[input];
  change?.();
  const phases = change ? ['--upgrade-from-ref=HEAD', '--phases=upgrade'] : ['--phases=install'];
  return runTry(path, ...phases, ...flags);
}

const noQuantity = /web\.yaml|Deployment web/;
const lostClaim = /^data-lost PersistentVolumeClaim\/data: the upgrade deletes this claim/;

/** Each case has its exit code, and a pattern for each finding and then each error. */
const cases: [string, number, ...RegExp[]][] = [
  ['apply-mode/flux-twice', 1, /duplicate entries for key \[name="MODE"\]/],
  ['apply-mode/argo-large', 1, /^too-large-for-apply .*ServerSideApply=true/],
  ['apply-mode/argo-large-server-side', 0],
  ['cluster-features/feature-gate', 1, /^kubernetes-version /, /^object-rejected .*minReplicas/],
  ['cluster-features/device', 1, /^immutable-field Deployment\/web/],
  ['cluster-features/control', 1, /^immutable-field Deployment\/web/],
  ['encrypted/variable', 1, /Deployment web.*quantit/],
  [
    'encrypted/no-decryption',
    1,
    /encrypted with SOPS, but the Kustomization has no spec\.decryption/,
  ],
  ['invalid-flux-object/misspelled', 1, /^misspelled-field .*spec\.value; did you mean "values"/],
  ['kustomize-build/component', 0],
  ['kustomize-build/outside', 1, noQuantity],
  ['kustomize-build/stray', 1, /apps\/stray\/values\.yaml/],
  ['kustomize-build/no-namespace', 1, /namespace not specified/],
  ['prune/rename', 1, lostClaim],
  ['prune/drop', 1, lostClaim],
  ['prune/release', 1, lostClaim],
  ['prune/argo', 1, lostClaim],
  ['replace/force-claim', 1, lostClaim],
  ['replace/if-not-present', 0],
  ['replace/argo-replace', 1, /^immutable-field PersistentVolumeClaim\/data/],
  [
    'resource-beside-operator/cluster',
    1,
    /^impossible-order Kustomization\/infra: .*CRD of Widget/,
  ],
  ['sync-order/hook', 1, /^hook-failed Job\/migrate: this PreSync hook .*serviceaccount "web"/],
  ['sync-order/wave', 1, /^impossible-order Deployment\/web: .*later wave.*serviceaccount "web"/],
  ['upgrade-options/crds', 0],
  ['upgrade-options/hooks-off', 0],
  ['upgrade-options/hooks-on', 1, /^hook-failed Job\/migrate/, /^missing-service-account/],
  ['upgrade-options/unchanged', 0],
  ['variable-errors/unparsable', 1, /\$\{FILES\[@\]\}: missing closing brace/],
  ['variable-errors/undefined', 1, /^variable-not-expanded .*"TOKEN", so it is empty/],
  ['variable-errors/bad-name', 1, /the variable "cluster-name"/],
  ['variable-forms/nested', 1, noQuantity],
  ['variable-forms/replace', 1, noQuantity],
  ['variable-forms/always', 0],
];

/** The expected parts of each case's report, other than its findings. */
const details: Record<string, object> = {
  'cluster-features/device': {
    notes: expect.arrayContaining([
      expect.objectContaining({ message: expect.stringContaining('example.test/gpu') }),
    ]),
  },
  'prune/drop': {
    workloads: [{ name: 'web' }],
    upgrade: {
      deleted: ['Kustomization', 'PersistentVolumeClaim', 'Deployment'].map((kind) => ({ kind })),
    },
  },
  'replace/force-claim': { upgrade: { deleted: [{ name: 'data' }] } },
  'upgrade-options/unchanged': { upgrade: { restarted: [], deleted: [] } },
  'variable-forms/always': { workloads: [{ status: '2/2 ready' }] },
};

describe('try on a GitOps repository', () => {
  it.each(cases.map(([name, code, ...patterns]) => ({ name, code, patterns })))(
    'judges $name as its controller would',
    async ({ name, code, patterns }) => {
      const report = await run(name);
      expect([...report.lines, ...report.errors]).toEqual(
        patterns.map((pattern) => expect.stringMatching(pattern)),
      );
      expect(report).toMatchObject({ code, ...details[name] });
      expect(report.notRendered).toBeUndefined();
    },
    120_000,
  );

  it('accepts minReplicas: 0 with its feature gate', async () => {
    const report = await run(
      'cluster-features/feature-gate',
      '--feature-gates=HPAScaleToZero=true',
    );
    expect(report).toMatchObject({ code: 0, lines: [], errors: [] });
  });

  it.each(['flux', 'argo'])('does not render a source of %s on another branch', async (tool) => {
    expect(await run(`other-branch/${tool}`)).toMatchObject({
      code: 0,
      lines: [],
      notRendered: [{ reason: 'its source is on another branch, release-1' }],
    });
  });

  it.each(['retired', 'incomplete'])('says how to validate the %s object of Flux', async (name) => {
    const { code, notes } = await run(`invalid-flux-object/${name}`);
    expect(code).toBe(0);
    expect(notes[0].message).toContain('pass the output of `flux install --export` with -f');
  });
});

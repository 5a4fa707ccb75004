// `diff` and a server dry run show what the apply then does.
import { configMap, namespace } from '../../support/objects/objects.ts';
import { useCli } from '../in-process.ts';
import {
  checkHistory,
  checkPreviews,
  emptiedListHistories,
  emptiedMapHistory,
  previewedKinds,
  widgetCrd,
} from './preview-histories.ts';

const cli = useCli();

it.each(previewedKinds)(
  'the previews of a %s equal the apply in generated histories',
  async (type) => {
    expect((await cli.apply(widgetCrd())).code).toBe(0);
    await checkPreviews(cli, type, 3);
  },
  600_000,
);

it.each(emptiedListHistories)(
  'the previews of a move $title that empties a shared list equal the apply',
  async ({ steps }) => {
    expect((await cli.apply(widgetCrd())).code).toBe(0);
    expect(await checkHistory(cli, steps)).toEqual(['equal', 'equal', 'equal']);
  },
);

const run = async (objects, ...words) =>
  cli.run(...words, '-f', await cli.write('set.yaml', ...objects));
const changesOf = ({ stdout }) => stdout.match(/^[-+] .*/gm);
const settings = (data) => configMap('settings', data);

describe('an object that moves to server-side apply', () => {
  it.each([
    ['--server-side is passed', ['--server-side'], 'a'],
    ['it outgrows the annotation', [], 'x'.repeat(256 * 1024)],
  ])('shows a removed key if %s', async (_case, flags, kept) => {
    await cli.apply(settings({ kept: 'a', dropped: 'b' }));
    expect(changesOf(await run([settings({ kept })], 'diff', ...flags))).toContain('-  dropped: b');
  });

  it("fails the dry run with another manager's conflict", async () => {
    await cli.apply(settings({ level: 'info' }));
    await cli.client().patch(settings(), { data: { level: 'debug' } }, { fieldManager: 'oncall' });
    const manifest = settings({ level: 'info' });
    expect(await cli.apply(manifest, '--server-side', '--dry-run=server')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('1 conflict: conflict with "oncall" using v1: .data.level'),
    });
  });
});

it('a client dry run prints the changed object, not the live one', async () => {
  await cli.apply(settings({ a: 'old', b: 'old' }));
  const flags = ['--dry-run=client', '-o', 'jsonpath={.data}'];
  expect((await cli.apply(settings({ a: 'new' }), ...flags)).stdout).toBe('{"a":"new"}');
});

it('previews the second copy of an object on top of the first', async () => {
  const copies = [settings({ a: '1' }), settings({ b: '1' }), settings({ b: '1' })];
  const dryRun = await run(copies, 'apply', '--dry-run=server');
  expect(changesOf(await run(copies, 'diff')).slice(-2)).toEqual(['-  a: "1"', '+  b: "1"']);
  expect(dryRun.stderr).toMatch(
    /^Warning: .*document 2.* replaces the ConfigMap .*document 1.*\n$/,
  );
  expect(dryRun.stdout.replaceAll(' (server dry run)', '')).toBe(
    (await run(copies, 'apply')).stdout,
  );
});

describe('an object that needs an earlier one of its set', () => {
  const pod = (spec) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: { containers: [{ name: 'web', image: 'nginx' }], ...spec },
  });
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'robot' } };
  const priority = {
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    metadata: { name: 'high' },
    value: 1,
  };
  const widget = (spec) => ({
    apiVersion: 'example.com/v1',
    kind: 'Widget',
    metadata: { name: 'w' },
    spec,
  });
  const size = { type: 'integer' };

  it.each([
    ['a ServiceAccount', [account, pod({ serviceAccountName: 'robot' })], 0],
    ['a PriorityClass', [priority, pod({ priorityClassName: 'high' })], 0],
    ['a PriorityClass that is not in the set', [priority, pod({ priorityClassName: 'low' })], 1],
    ['a Namespace', [namespace('shop'), configMap('a', {}, { namespace: 'shop' })], 0],
  ])('ends its dry run as the apply does with %s', async (_case, objects, code) => {
    expect((await run(objects, 'apply', '--dry-run=server')).code).toBe(code);
    expect((await run(objects, 'apply')).code).toBe(code);
  });

  it.each([[[]], [['--server-side']]])('may use a new field of its CRD with %j', async (flags) => {
    await run([widgetCrd({ size }), widget({ size: 1 })], 'apply');
    const objects = [widgetCrd({ size, weight: size }), widget({ weight: 2 })];
    const diff = await run(objects, 'diff', ...flags);
    expect([diff.code, changesOf(diff).slice(-2)]).toEqual([1, ['-  size: 1', '+  weight: 2']]);
  });

  it('is rejected by a new rule of its CRD', async () => {
    await run([widgetCrd({ size }), widget({ size: 1 })], 'apply');
    await cli.client().delete(widget());
    const objects = [widgetCrd({ size: { ...size, maximum: 1 } }), widget({ size: 2 })];
    expect((await run(objects, 'apply', '--dry-run=server')).code).toBe(1);
  });
});

it('the previews of a move that empties a shared map without a schema equal the apply', async () => {
  expect((await cli.apply(widgetCrd())).code).toBe(0);
  expect(await checkHistory(cli, emptiedMapHistory)).toEqual(['equal', 'equal', 'equal']);
});

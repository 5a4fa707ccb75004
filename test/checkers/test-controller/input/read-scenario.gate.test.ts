import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { testController } from '../../../../checkers/index.ts';
import { loadScenario } from '../../../../checkers/test-controller/input/read-scenario.ts';
import { isIgnored } from '../../../../checkers/test-controller/model/scenario.ts';
import { findMismatches } from '../../../../checkers/test-controller/run/actions.ts';
import { runCli } from '../../../cli/in-process.ts';

const directory = mkdtempSync(join(tmpdir(), 'frontdesk-scenario-'));
afterAll(() => rmSync(directory, { recursive: true }));
const input = (name) => fileURLToPath(new URL(`../inputs/${name}`, import.meta.url));

function write(content) {
  const path = join(directory, 'scenario.yaml');
  writeFileSync(path, content);
  return path;
}

describe('a scenario file', () => {
  it('attaches each wait to the step before it', async () => {
    const { steps } = await loadScenario(input('scenario.yaml'));
    expect(
      steps.map(({ number, action, conditions }) => [number, action.type, conditions.length]),
    ).toEqual([
      [0, 'start', 0],
      [1, 'apply', 1],
      [3, 'patch', 0],
      [4, 'run', 0],
      [5, 'advanceTime', 0],
      [6, 'delete', 1],
    ]);
  });

  it('may be UTF-16 with CRLF', async () => {
    const path = write(Buffer.from('\uFEFFsteps:\r\n  - advanceTime: 1m\r\n', 'utf16le'));
    expect((await loadScenario(path)).steps[1].action).toEqual({ type: 'advanceTime', ms: 60_000 });
  });

  it('ignores a field with the fields below it', async () => {
    const path = write(
      '{ steps: [run: date], ignore: [{ kind: Widget, name: d*, field: status.log }] }',
    );
    const { ignore } = await loadScenario(path);
    const paths = [undefined, 'status.log', 'status.log[*].time', 'status.log.a', 'status.logo'];
    const ignoredIn = (name) =>
      paths.filter((at) => isIgnored(ignore, { kind: 'Widget', name }, at));
    expect(ignoredIn('demo')).toEqual(['status.log', 'status.log[*].time', 'status.log.a']);
    expect(ignoredIn('other')).toEqual([]);
  });
});

it.each([
  [{ finalizers: ['a'] }, { finalizers: [] }, ['finalizers is ["a"], expected []']],
  [{}, { finalizers: [] }, []],
  [{ list: [1, 2] }, { list: [2], gone: null }, []],
  [{ list: [1] }, { list: [2] }, ['list is [1], expected an item 2']],
  [
    { conditions: [{ type: 'Ready', status: 'True' }] },
    { conditions: [{ type: 'Ready', status: true }] },
    [
      'conditions[Ready].status is "True", expected true; the field is a string, so quote the value, as in "True" instead of True',
    ],
  ],
])('a wait compares %j with %j', (actual, expected, mismatches) => {
  expect(findMismatches('', actual, expected)).toEqual(mismatches);
});

describe('testController() with bad options', () => {
  const valid = { command: ['true'], sample: input('small.yaml') };
  it.each([
    [undefined, 'testController expects an object, not undefined', undefined],
    [{ sample: 'a' }, 'for command: expected an array of strings', 'command'],
    [{ ...valid, samples: 'a' }, 'unknown option: samples', 'samples'],
    [{ ...valid, parallel: 0 }, 'invalid value "0" for parallel', 'parallel'],
    [{ ...valid, namespace: 1 }, 'invalid value 1 for namespace', 'namespace'],
    [{ ...valid, serviceAccount: 'x' }, 'serviceAccount: the manifests', 'serviceAccount'],
    [{ ...valid, scenario: 'a' }, 'sample and scenario cannot be combined', 'sample'],
  ])('rejects %j', async (options, message, option) => {
    await expect(testController(options)).rejects.toMatchObject({
      name: 'ClusterError',
      message: expect.stringContaining(message),
      option,
    });
  });

  it('rejects with the reason of its signal', async () => {
    const signal = AbortSignal.abort(new Error('stop'));
    await expect(testController({ ...valid, signal })).rejects.toThrow('stop');
  });
});

describe('frontdesk test-controller with bad input', () => {
  async function errorOf(...args) {
    const { code, stdout, stderr } = await runCli(['test-controller', ...args]);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    return stderr;
  }

  it.each([
    ['', 'expected one document, not 0'],
    ['step: []', 'unknown field "step"'],
    ['ignore: []', 'steps is required'],
    ['steps: []', 'steps: expected a step other than a wait'],
    ['steps: [aply: a.yaml]', 'steps[0]: unknown field "aply"'],
    ['steps: [{ run: a, advanceTime: 1s }]', 'steps[0]: expected exactly one of'],
    ['steps: [run: a, advanceTime: 5]', 'steps[1]: invalid advanceTime 5: expected a duration'],
    ['steps: [run: []]', 'steps[0]: run: expected a command'],
    ['steps: [run: [sleep, 1]]', 'steps[0]: run[1]: expected a string, not 1'],
    ['steps: [apply: missing.yaml]', 'steps[0]: no file or directory matches '],
    [
      'steps: [delete: { apiVersion: v1, kind: Pod }]',
      'steps[0]: delete: metadata.name must be set',
    ],
    ['steps: [wait: { kind: Pod }]', 'steps[0]: wait: apiVersion not set'],
    ['{ steps: [run: a], ignore: [{}] }', 'ignore[0]: expected at least one of kind, name, field'],
    ['{ steps: [run: a], exec: [{ exitCode: x }] }', 'exec[0]: invalid exitCode'],
    ['{ steps: [run: a], webhooks: { port: 0 } }', 'invalid webhooks.port 0'],
    ['{ steps: [run: a], webhooks: {} }', 'webhooks: no manifest of -f has a webhook'],
    [
      '{ steps: [run: a], disableControllers: [gc] }',
      'disableControllers: unknown controller "gc"',
    ],
    ['{ steps: [run: a], optionalPermissions: [get pods] }', 'needs --service-account'],
  ])('names the field in the scenario %j', async (text, message) => {
    expect(await errorOf('--scenario', write(text), '--', 'true')).toContain(message);
  });

  const sample = ['--sample', input('small.yaml')];
  it.each([
    [sample, "name the controller's command after --"],
    [['--', 'true'], '--sample FILE or --scenario FILE'],
    [[...sample, '--scenario=a', '--', 'true'], 'cannot be combined'],
    [[...sample, 'b.yaml', '--', 'true'], 'unexpected argument "b.yaml"'],
    [[...sample, '--faults=lag', '--', 'true'], 'invalid value "lag" for --faults'],
    [[...sample, '--accept=drfit', '--', 'true'], 'no warning or note has the type "drfit"'],
    [[...sample, '--faults=upgrade', '--', 'true'], 'needs --upgrade-from'],
    [[...sample, '--upgrade-from=./old -v', '--', 'true'], '"./old" not found'],
    [[...sample, '-f', 'missing', '--', 'true'], 'no file or directory matches missing'],
    [
      [...sample, '-f', input('small.yaml'), '--', 'true'],
      'small.yaml, document 1, line 1: Widget',
    ],
    [[...sample, '--service-account=x', '--', 'true'], 'no ServiceAccount default/x'],
    [[...sample, '--pod-behavior-file=missing', '--', 'true'], '--pod-behavior-file'],
    [[...sample, '--simulated-nodes=0', '--', 'true'], '--simulated-nodes'],
    [['--scenario', input('scenario.yaml'), '--parallel=2', '--', 'true'], 'needs {port:webhook}'],
  ])('rejects %j', async (args, message) => {
    expect(await errorOf(...args)).toContain(message);
  });
});

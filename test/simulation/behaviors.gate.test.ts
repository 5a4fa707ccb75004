import { predictCommand } from '../../simulation/behaviors/command.ts';
import {
  parseBehaviorAnnotation,
  parseBehaviorFile,
  parseRules,
} from '../../simulation/behaviors/parse.ts';

const sh = (script) => ['/bin/sh', '-c', script];

it.each([
  [['sleep', '5'], 5000, 0, []],
  [['/bin/sleep', '1m', '0.5'], 60_500, 0, []],
  [['sleep', 'infinity'], Infinity, 0, []],
  [['false'], 0, 1, []],
  [['echo', 'a', 'b'], 0, 0, ['0 a b']],
  [sh(`echo "a; b" 'c'd && sleep 2\necho e; exit 3; echo f`), 2000, 3, ['0 a; b cd', '2000 e']],
  [sh('false && echo a || echo b # c'), 0, 0, ['0 b']],
  [sh('false; echo a'), 0, 0, ['0 a']],
  [sh('set -eu; false; echo a'), 0, 1, []],
  [['bash', '-ec', 'false || true; exec sleep 1; echo a'], 1000, 0, []],
])('predictCommand understands %j', (argv, durationMs, exitCode, lines) => {
  const { logs, ...outcome } = predictCommand(argv);
  expect(outcome).toEqual({ durationMs, exitCode });
  expect(logs.map(({ afterMs, text }) => `${afterMs} ${text}`)).toEqual(lines);
});

it.each([
  [[]],
  [['nginx']],
  [['sh']],
  [['sleep', 'soon']],
  [sh('echo $HOME')],
  [sh('echo a > b')],
  [sh('echo a; ./run')],
  [sh('echo "a')],
  [sh('while true; do sleep 1; done')],
])('predictCommand does not guess at %j', (argv) => {
  expect(predictCommand(argv)).toBeUndefined();
});

it.each([
  ['crashloop', 'unknown behavior "crashloop"; there are ready, never-ready,'],
  ['{"name":', 'invalid JSON: '],
  ['{"exitcode":1}', 'unknown field "exitcode"; a behavior has name, delay,'],
  ['{"delay":"soon"}', 'invalid delay "soon": expected a duration'],
  ['{"exitCode":0}', 'invalid exitCode 0: expected an integer from 1 to 255'],
  ['{"cpu":"-1"}', 'invalid cpu "-1": expected a quantity'],
  ['[{"name":"up"}]', '[0]: unknown behavior "up"'],
  ['["ready",{"logs":["a",1]}]', '[1]: logs[1]: expected a string, not 1'],
  ['[null]', 'expected a behavior, not null'],
])('the annotation %s is rejected', (text, message) => {
  expect(() => parseBehaviorAnnotation(text)).toThrow(message);
});

it.each([
  [{}, 'expected a list of rules, not {}'],
  [[{ image: 'a' }], 'rule 1: behavior is required'],
  [[{ behavior: 'ready' }, { behavior: 'up' }], 'rule 2: unknown behavior "up"'],
  [[{ label: {}, behavior: 'ready' }], 'rule 1: unknown field "label"'],
  [[{ labels: { a: 1 }, behavior: 'ready' }], 'rule 1: invalid labels.a 1: expected a string'],
])('the rules %j are rejected', (rules, message) => {
  expect(() => parseRules(rules)).toThrow(message);
});

it.each([
  ['["ready","fail"]', 'ready', '"fail" has no effect: an earlier item for the same container'],
  ['{"name":"complete","exitCode":3}', 'complete', 'exitCode has no effect without failures'],
  ['{"name":"manual","delay":"1s"}', 'manual', 'have no effect with manual'],
])('the annotation %s is accepted with a warning', (text, name, message) => {
  const warnings: string[] = [];
  const behaviors = parseBehaviorAnnotation(text, (warning) => warnings.push(warning));
  expect(behaviors).toMatchObject([{ name }]);
  expect(warnings).toEqual([expect.stringContaining(message)]);
});

const shop = "{ image: 'shop:*', behavior: ready }";
const postgres = "{ image: 'postgres:*', behavior: crash-loop }";

it.each([
  ['two documents', `- ${shop}\n---\n- ${postgres}\n`, ['shop:*', 'postgres:*']],
  ['a comment as its first document', `---\n# Rules\n---\n- ${postgres}\n`, ['postgres:*']],
  ['a directive', `# Rules\r\n%YAML 1.1\r\n---\r\n- ${shop}\r\n...\r\n`, ['shop:*']],
  ['content after the marker', `--- [${shop}]`, ['shop:*']],
  ['flow style', `[${shop}]\n---\n[${postgres}]`, ['shop:*', 'postgres:*']],
  ['escaped JSON', '[{"image": "\\ud83d\\ude80", "behavior": "ready"}]', ['🚀']],
  ['no rules', '# Nothing\n', []],
])('a behavior file with %s is read whole', (_, text, images) => {
  expect(parseBehaviorFile(text, 'rules.yaml').map(({ image }) => image)).toEqual(images);
});

it('an error in a behavior file names the document and the rule', () => {
  expect(() => parseBehaviorFile(`- ${shop}\n---\n- { behavior: up }`, 'rules.yaml')).toThrow(
    'document 2: rule 1: unknown behavior "up"',
  );
});

import { checkFile } from '../../../client/diagnostics/check-file.ts';
import { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { renderDiagnostic, renderShort } from '../../../client/diagnostics/render.ts';
import { deployment } from './deployment.ts';

const catalog = new KindCatalog();
const check = (text, options = {}) => checkFile('a.yaml', text, catalog, options).diagnostics;
const positions = (text, options = {}) =>
  check(text, options).map(({ range }) => `${range.line}:${range.column}`);
const edited = (...edits) =>
  edits.reduce((text, [from, to]) => text.replace(from, () => to), deployment);
const object = (kind, rest, apiVersion = 'v1') =>
  `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: {name: a}\n${rest}\n`;
const policy = 'imagePullPolicy: Always';

describe('one mistake gives one diagnostic', () => {
  const mistakes = [
    ['apps/v1', 'v1', '1:13', 'use apps/v1'],
    ['apps/v1', 'extensions/v1beta1', '1:13', 'use apps/v1'],
    ['apiVersion', 'apiversion', '1:1', 'did you mean "apiVersion"?'],
    ['Deployment', 'Deploymnet', '2:7', 'did you mean "Deployment"?'],
    ['Deployment', 'deployment', '2:7', 'did you mean "Deployment"?'],
    ['version: v1', 'version: a b', '6:14', 'is not a valid label value'],
    ['version: v1', 'a b: v1', '6:5', 'the key "a b"'],
    ['replicas: 2', 'strategy: {type: recreate}', '8:20', 'did you mean "Recreate"?'],
    ['replicas', 'replica', '8:3', 'did you mean "replicas"?'],
    ['replicas: 2', 'replicas: "2"', '8:13', 'remove the quotes'],
    ['replicas: 2', 'replicas: 2\n  replicas: 3', '9:3', 'which line 8 already sets'],
    ['  replicas', '\treplicas', '8:1', 'indented with a tab'],
    ['  replicas', '<<<<<<< HEAD\n  replicas', '8:1', 'merge conflict'],
    ['    matchLabels:\n', '', '10:7', 'it belongs under "matchLabels"'],
    ['        app: web', '        app: wbe', '15:14', 'expected "web"'],
    ['        app: web', '      app: web', '15:7', 'it belongs in spec.template.metadata.labels'],
    ['    spec:', '  spec:', '16:3', 'it belongs in spec.template'],
    ['    spec:\n', '', '16:7', 'it belongs in spec.template.spec'],
    ['containers', 'contianers', '17:7', 'did you mean "containers"?'],
    ['- name: web', '  name: web', '17:7', 'must be a list, not a map'],
    ['- name: web', '-name: web', '18:9', 'needs a space'],
    ['nginx:1.27', '{{ .Values.image }}', '19:18', 'helm template'],
    ['image: ', ' image: ', '19:12', 'indent it by 10 spaces, not 11'],
    ['image: ', 'image:', '19:11', 'needs a space'],
    [policy, 'runAsUser: 1', '20:11', 'it belongs in containers[0].securityContext'],
    [policy, 'args: ["a", "b"', '20:17', 'add the closing ]'],
    [policy, 'livenessProbe: {path: /}', '20:27', 'it belongs in livenessProbe.httpGet'],
    [policy, 'command: echo ${HOME}', '20:20', 'must be a list'],
    [policy, 'args: [*]', '20:18', 'must be in quotes'],
    ['ports:', 'ports', '21:11', 'the colon after a key is missing'],
    ['prod', '"prod', '25:22', 'the quote that opens here is not closed'],
    ['prod', '*.example.com', '25:22', 'must be in quotes'],
    ['prod', 'no', '25:22', 'read as a boolean'],
    ['- name: PORT', '  name: PORT', '26:15', 'is a "-" missing'],
    ['"8080"', '8080', '27:22', 'put its value in quotes'],
    ['512Mi', '512MB\n            requests: {memory: 1Mi}', '30:23', 'write 512M or 512Mi'],
    ['512Mi\n', `512Mi\n${object('Namespace', '')}`, '31:1', 'is a "---" missing'],
    ['512Mi\n', `512Mi\n--\n${object('Namespace', '')}`, '31:1', 'invalid document separator'],
  ];

  it('and at least two thirds of them have a fix', () => {
    const fixable = mistakes.filter(([from, to]) => check(edited([from, to]))[0].fixes);
    expect(fixable.length).toBeGreaterThanOrEqual((mistakes.length * 2) / 3);
  });

  it.each(mistakes)('%j changed to %j, at %s', (from, to, position, words) => {
    const lines = check(edited([from, to])).map(renderShort);
    expect(lines).toEqual([expect.stringContaining(words)]);
    expect(lines[0]).toContain(`a.yaml:${position}: error: `);
  });

  it.each([
    ['Service', 'spec: {ports: [{port: 80800}]}', 'spec.ports[0].port'],
    ['Service', 'spec: {type: nodeport, ports: [{port: 80, nodePort: 30001}]}', 'spec.type'],
    [
      'Pod',
      'spec: {volumes: [{name: a, configMap: {}}], containers: [{name: a, image: a, volumeMounts: [{name: a, mountPath: /a}]}]}',
      'spec.volumes[0].configMap.name',
    ],
    [
      'PersistentVolumeClaim',
      'spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1GB}}}',
      'spec.resources.requests.storage',
    ],
  ])('in a %s with %s', (kind, rest, field) => {
    expect(check(object(kind, rest))).toMatchObject([{ field }]);
  });

  it('at the right line, whichever line is indented by one space more or less', () => {
    const lines = deployment.trimEnd().split('\n');
    const misplaced = lines.flatMap((line, index) =>
      [` ${line}`, line.replace(/^ /, '')].flatMap((shifted) =>
        check(lines.with(index, shifted).join('\n'))
          .filter(({ range }) => range.line !== index + 1)
          .map((it) => `${shifted} gives ${renderShort(it)}`),
      ),
    );
    expect(misplaced).toEqual([]);
  });
});

describe('several mistakes are all reported', () => {
  it.each([
    [
      'values',
      edited(['name: web', 'name: My_Web'], ['Always', 'always'], [': 80', ': 80800']),
      ['4:9', '20:28', '22:30'],
    ],
    [
      'fields, types and values',
      edited(['replicas', 'replica'], ['Always', 'always'], ['"8080"', '8080'], ['Mi', 'MB']),
      ['8:3', '20:28', '27:22', '30:23'],
    ],
    [
      'syntax and values',
      edited(['image: ', 'image:'], ['prod', '"prod'], ['Mi', 'MB']),
      ['19:11', '25:22', '30:23'],
    ],
    [
      'a misspelled field and its content',
      edited(['containers', 'container'], ['Always', 'always']),
      ['17:7', '20:28'],
    ],
    [
      'objects without a separator',
      edited(['Mi', 'MB']) + object('Service', 'spec: {ports: [{port: 0}]}'),
      ['30:23', '31:1', '34:23'],
    ],
  ])('%s', (_, text, expected) => {
    expect(positions(text)).toEqual(expected);
  });
});

describe('the range covers the bad value', () => {
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a' },
    data: { a: 'x/y', b: 777 },
  };
  const block = object('ConfigMap', 'data:\n  a: |\n    text\n  b: 777');
  it.each([
    ['CRLF', `---\n${block}`.replaceAll('\n', '\r\n')],
    ['a BOM after a separator', `${deployment}---\n\ufeff${block}`],
    ['other scripts', object('ConfigMap', 'data: {a: "日本語 😀 é", b: 777}')],
    ['flow style over several lines', object('ConfigMap', 'data: {\n"a":"x\ny",\t"b":777}')],
    [
      'a merged anchor',
      'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, labels: &x {a: b, c: 777}}\ndata: {<<: *x, a: c}',
    ],
    ['indented JSON', JSON.stringify(configMap, undefined, '\t').replace('/', '\\/')],
    [
      'a JSON stream',
      JSON.stringify({ ...configMap, metadata: { name: 'b' }, data: {} }) +
        JSON.stringify(configMap),
    ],
    ['a List', `apiVersion: v1\nkind: List\nitems:\n- ${block.replaceAll('\n', '\n  ')}`],
  ])('with %s', (_, text) => {
    const marked = check(text).map(({ range }) =>
      text.split('\n')[range.line - 1].slice(range.column - 1, range.endColumn - 1),
    );
    expect(new Set(marked)).toEqual(new Set(['777']));
  });
});

it('a document that was appended in UTF-16 is reported as such', () => {
  const text = object('ConfigMap', 'data: {}\n');
  const appended = Buffer.from(`---\r\n${text}`, 'utf16le').toString();
  expect(check(text + appended)).toMatchObject([{ message: expect.stringContaining('U+0000') }]);
});

describe('excerpts', () => {
  it('align the mark after wide characters, and escape control characters', () => {
    const [diagnostic] = check(object('ConfigMap', 'data: {a: 日本, "\\e": b}'));
    expect(renderDiagnostic(diagnostic))
      .toBe(`a.yaml:4:15: error: the key "\\u001b" in data of ConfigMap a is not valid
   3 | metadata: {name: a}
   4 | data: {a: 日本, "\\e": b}
     |                 ^^^^ use letters, digits, "-", "_" and "."
`);
    expect(renderDiagnostic(check(edited(['prod', '\x1b[2J']))[0])).toContain('value: ^[[2J');
  });

  it('name the template of `helm template`', () => {
    const [diagnostic] = check(`---\n# Source: web/templates/app.yaml\n${edited(['Mi', 'MB'])}`);
    expect(renderShort(diagnostic)).toContain('(from web/templates/app.yaml)');
  });

  it('name the key of a Secret that is not base64', () => {
    expect(check(object('Secret', 'data:\n  password: hunter2!'))).toMatchObject([
      {
        range: { line: 5, column: 13 },
        field: 'data.password',
        hint: expect.stringContaining('stringData'),
      },
    ]);
  });

  it.each([
    'data:\n  a: hunter2!\n  b: hunter2!',
    'data: {a: hunter2!, b: 1}',
    'data: hunter2',
    'stringData: {a: b,hunter2!}',
    'dta:\n  a: hunter2',
    'stringData: {a:hunter2}',
    'stringData:\n  a: "hunter2',
    'stringData:\n  a: *hunter2',
    'stringData:\n  a: !!int hunter2',
    'stringData:\n  a: hunter2: x',
    'stringData:\n  a: hunter2\n  a: hunter2',
    'stringData:\n  a: |\n-----BEGIN\nhunter2\n-----END',
    'stringData:\n  a: |\nhunter2',
    'type: kubernetes.io/dockerconfigjson\nstringData:\n  .dockerconfigjson: hunter2',
    `data:\n  a: hunter2!\n${deployment}`,
  ])('never show the value of a Secret with %j', (rest) => {
    for (const text of [
      object('Secret', rest),
      `apiVersion: v1\nkind: List\nitems:\n- ${object('Secret', rest).replaceAll('\n', '\n  ')}`,
    ]) {
      const diagnostics = check(text);
      expect(diagnostics).not.toEqual([]);
      expect(JSON.stringify(diagnostics)).not.toContain('hunter2');
    }
  });
});

describe('what is not known is no error', () => {
  it('a node port outside the default range is a warning', () => {
    expect(
      check(object('Service', 'spec: {type: NodePort, ports: [{port: 80, nodePort: 80}]}')),
    ).toMatchObject([{ severity: 'warning', code: 'cluster-dependent' }]);
  });

  it('a variable hides only its own field', () => {
    const text = edited(
      ['name: web', 'name: ${APP}'],
      [': 2', ': ${COUNT}'],
      ['app: web', 'app: ${APP}'],
      ['512Mi', '${SIZE}'],
      ['Always', 'always'],
    );
    expect(positions(text)).toEqual(['20:28']);
  });

  it.each([
    [
      'a Secret that SOPS has encrypted',
      object('Secret', 'data:\n  a: ENC[AES256_GCM,data:a]\nsops: {mac: a}'),
    ],
    [
      'any cluster IP, node port and family',
      object(
        'Service',
        'spec: {type: NodePort, clusterIP: "fd00::1", ports: [{port: 80, nodePort: 30080}]}',
      ),
    ],
    [
      'a projected token',
      object(
        'Pod',
        'spec: {containers: [{name: a, image: a}], volumes: [{name: a, projected: {sources: [{serviceAccountToken: {path: a}}]}}]}',
      ),
    ],
    [
      'a variable for the JSON of a Secret',
      object(
        'Secret',
        'type: kubernetes.io/dockerconfigjson\nstringData:\n  .dockerconfigjson: ${AUTH}',
      ),
    ],
    [
      'a variable for a required number',
      object(
        'Ingress',
        'spec: {defaultBackend: {service: {name: a, port: {number: "${PORT}"}}}}',
        'networking.k8s.io/v1',
      ),
    ],
    ['a Chart.yaml', 'apiVersion: v2\nname: web'],
    ['a values file', 'kind: Deployment\nreplicas: 2'],
    ['the configuration of a tool', 'apiVersion: v1\nkind: Policy\npredicates: []'],
    ['JSON with comments', '{ // A comment\n"compilerOptions": { "a": 1 } }'],
  ])('%s', (_, text) => {
    expect(check(text)).toEqual([]);
  });

  it.each(['partial', 'patch'])(
    'a %s object may lack fields, but may not have bad ones',
    (completeness) => {
      const text = object(
        'Deployment',
        'spec: {replicas: -1, template: {spec: {containers: [{name: a}]}}}',
        'apps/v1',
      );
      expect(positions(text, { completeness })).toEqual(['4:18']);
    },
  );
});

it('each of many objects without a separator is checked once', () => {
  const text = Array.from({ length: 300 }, (_, index) =>
    object('ConfigMap', '').replace('name: a', `name: a${index}`),
  ).join('');
  const { objects, diagnostics } = checkFile('a.yaml', text, catalog);
  expect([objects, diagnostics.length]).toEqual([300, 299]);
});

it('an error about a whole object names no field', () => {
  const text = object('ConfigMap', `data: {a: ${'a'.repeat(2 ** 20 + 1)}}`);
  expect(check(text).map(renderShort).join()).toContain('error: ConfigMap a may not be more than');
});

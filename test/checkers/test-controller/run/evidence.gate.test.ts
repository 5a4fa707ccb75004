import {
  condenseLine,
  excerptFaultLog,
  excerptLog,
  excerptRequests,
  withoutStackFrames,
} from '../../../../checkers/test-controller/run/evidence.ts';

const request = (verb, fields = {}) => ({
  verb,
  kind: 'Pod',
  resource: 'pods',
  subresource: '',
  namespace: 'default',
  name: 'web',
  code: 200,
  ...fields,
});

it('condenseLine keeps the level, message and error of a JSON line that was cut off', () => {
  const line = String.raw`{"level":"error","ts":1,"msg":"Reconciler error","error":"no \"a\" in`;
  expect(condenseLine(line)).toBe(String.raw`error: Reconciler error: no \"a\" in`);
});

describe('the evidence of a finding', () => {
  it('keeps the fault and the first of each rejection, with each gap in its place', () => {
    const patches = (count) => Array(count).fill(request('patch'));
    const exists = request('create', { code: 409, reason: 'AlreadyExists' });
    const failed = request('create', { code: 500, fault: { id: 1, type: 'error' } });
    expect(
      excerptRequests([...patches(2), failed, ...patches(3), exists, exists, ...patches(9)]),
    ).toEqual([
      '(2 more)',
      'create Pod default/web: 500 (injected)',
      '(3 more)',
      'create Pod default/web: 409 AlreadyExists',
      '(2 more)',
      ...Array(8).fill('patch Pod default/web: 200'),
    ]);
  });

  it('keeps an effective deletion and the write to an object that differs, and no write without effect', () => {
    const write = (verb, name) => request(verb, { name, changed: true });
    const others = Array(9).fill(write('patch', 'other'));
    const records = [write('delete', 'db'), write('create', 'web-1'), ...others];
    const idle = Array(20).fill(request('update', { changed: false }));
    expect(excerptRequests([...records, ...idle], undefined, ['Pod default/web-*'])).toEqual([
      'delete Pod default/db: 200',
      'create Pod default/web-1: 200',
      '(1 more)',
      ...Array(8).fill('patch Pod default/other: 200'),
    ]);
  });

  it.each([
    [
      ['panic: nil', 'main.a()', '\t/a.go:1 +0x1', 'main.b()', '\t/b.go:2'],
      ['panic: nil', '\t/a.go:1 +0x1'],
    ],
    [
      ['Error: x', '    at a (a.js:1)', '    at b (b.js:2)'],
      ['Error: x', '    at a (a.js:1)'],
    ],
    [
      ['Traceback:', '  File "a.py", line 1, in a', '    b()', 'KeyError: x'],
      ['Traceback:', 'KeyError: x'],
    ],
  ])('shortens the stack trace %j', (lines, expected) => {
    expect(withoutStackFrames(lines)).toEqual(expected);
  });

  it.each([
    'kr8s.ServerError: pods "web" already exists',
    '{"level":"error","msg":"failed"}',
    'E0102 15:04:05.000000 1 main.go:1] failed',
  ])('keeps the earlier log line %s', (error) => {
    const lines = ['starting', error, 'a', 'b', 'c', 'd'];
    expect(excerptLog(lines, 2)).toEqual(['(…)', error, '(…)', 'c', 'd']);
    expect(excerptLog(lines, 6)).toEqual(lines);
  });
});

it('excerptFaultLog leaves out dumped objects, and the start-up and errors of a clean run', () => {
  const clean = [['starting 1'], ['starting 1', 'reconciling', 'error: conflict at 12']];
  const dump = [
    '  socket: Socket {',
    '    _hadError: false,',
    '    [Symbol(kError)]: null',
    '  }',
    '}',
  ];
  const log = ['starting 2', 'reconciling', 'error: conflict at 34', 'Error: reset {', ...dump];
  expect(excerptFaultLog(log, clean)).toEqual(['reconciling', 'Error: reset {']);
});

it('excerptRequests keeps the deletion of a claim among many other writes', () => {
  const write = (verb, kind, name) => ({
    verb,
    kind,
    name,
    namespace: 'default',
    subresource: '',
    code: 200,
    changed: true,
  });
  const pods = Array.from({ length: 10 }, (_, index) => write('delete', 'Pod', `db-${index}`));
  const lines = excerptRequests([
    ...pods,
    write('delete', 'PersistentVolumeClaim', 'data'),
    ...pods,
  ]);
  expect(lines).toContain('delete PersistentVolumeClaim default/data: 200');
});

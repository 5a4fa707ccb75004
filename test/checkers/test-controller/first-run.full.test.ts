import { startSweep } from './sweep.ts';

const timeoutMs = 180_000;
const args = ['-f', 'crd.yaml', '--sample=small.yaml', '--replay=clean', '--parallel=3'];
const sweep = (mode, ...flags) =>
  startSweep([
    ...args,
    ...flags,
    '--quiet-period=1s',
    '--',
    process.execPath,
    'stuck-controller.js',
    mode,
  ]).result;

it.each([
  [
    'healthy',
    /created PersistentVolumeClaim, Pod\n[^]*\n {2}No step looks stuck\./,
    /Time: \S+ s\./,
  ],
  ['starts-slowly', /step 0 .*: watches secrets, widgets/, /Time: \S+ s\./],
  [
    'needs-class',
    /Cause: Pod default\/demo is Pending: .* StorageClass fast, .*\n +Try: Add a StorageClass/,
    /look stuck: a Pod stays Pending\./,
  ],
  [
    'dials',
    /Symptom: .*Ready=False[^]*waits up to 40 s[^]*Cause: the controller cannot connect to its Pods/,
    /look stuck: the controller cannot connect to its Pods\./,
  ],
])(
  'the progress and the report describe a controller in the mode %s',
  async (mode, progress, report) => {
    expect(await sweep(mode)).toEqual({
      code: 0,
      stderr: expect.stringMatching(progress),
      stdout: expect.stringMatching(report),
    });
  },
  timeoutMs,
);

it.each(['--accept=clean-runs-stuck', '--time-budget=3m'])(
  'no run waits for the cause of a symptom with %s',
  async (flag) => {
    const { code, stderr } = await sweep('dials', flag);
    expect(stderr).toContain('Symptom: ');
    expect(stderr).not.toContain('waits up to');
    expect(code).toBe(0);
  },
  timeoutMs,
);

it(
  'the progress gives the cause while a controller retries without becoming quiet',
  async () => {
    const { stderr } = await sweep('keeps-retrying', '--time-budget=20s');
    expect(stderr).toMatch(/has not finished step 1 .*\n {4}Cause: create Secret .* is rejected/);
  },
  timeoutMs,
);

it(
  'a Pod that has just been created is not given as the cause of a rejected step',
  async () => {
    const flags = ['-f', 'crd.yaml', '--sample=pod-and-invalid-service.yaml'];
    const { code, stdout } = await startSweep([
      ...flags,
      '--',
      process.execPath,
      'stuck-controller.js',
    ]).result;
    expect(stdout).toContain('spec.ports');
    expect(stdout).not.toContain('Cause:');
    expect(code).toBe(2);
  },
  timeoutMs,
);

it(
  'a controller that changes nothing because it lacks a Secret is told which',
  async () => {
    const { code, stdout } = await sweep('needs-secret');
    expect(stdout).toContain('Try: Add a manifest of Secret default/license with -f.');
    expect(code).toBe(2);
  },
  timeoutMs,
);

it(
  'the cause of an unmet wait is printed before its timeout, and again in the report',
  async () => {
    const scenario = ['-f', 'crd.yaml', '--scenario=wait-for-pod.yaml'];
    const times = ['--quiet-period=500ms', '--timeout=2s'];
    const command = [process.execPath, 'stuck-controller.js', 'needs-class'];
    expect(await startSweep([...scenario, ...times, '--', ...command]).result).toEqual({
      code: 2,
      stderr: expect.stringMatching(/is not met yet\.\n {4}Cause: .* StorageClass fast/),
      stdout: expect.stringMatching(/not met within 2 s\n {2}Cause: .* StorageClass fast/),
    });
  },
  timeoutMs,
);

// Tests the annotation `frontdesk.test/ignore`.
import { runCli } from '../../cli/in-process.ts';
import { job } from '../../support/objects/workloads.ts';
import { app, object, secret, usesSecret } from './objects.ts';
import { putProgramsOnPath } from './programs-on-path.ts';
import { runTry, write, writeFiles } from './run-try.ts';

putProgramsOnPath();

const ignoring = (patterns: string, manifest) => ({
  ...manifest,
  metadata: { ...manifest.metadata, annotations: { 'frontdesk.test/ignore': patterns } },
});

describe('the annotation frontdesk.test/ignore', () => {
  it('accepts the findings of its object only, and the report lists them', async () => {
    const file = write(
      ignoring('drain-blocked, missing-secret', app('a', usesSecret('db'))),
      ignoring('missing-secret:Secret/other', app('b', usesSecret('db'))),
      app('c', usesSecret('db')),
      secret('shop-db'),
    );
    const { code, stdout } = await runCli(['try', '-f', file]);
    expect(stdout).toMatch(
      /^Ignored by an annotation:\n {2}Deployment default\/a: secret "db" not found .*\[missing-secret\]\n {4}at .*app\.yaml:1\n\n/m,
    );
    expect(stdout).toContain('Ignored 1 finding.\nFailed: 2 warnings.');
    expect(code).toBe(1);
  });

  it('provides a stub and a CRD, as --ignore does', async () => {
    const file = write(
      ignoring('missing-secret:Secret/db', app('a', usesSecret('db'))),
      ignoring('unknown-kind', object('example.com/v1', 'Widget')('w')),
    );
    expect(await runTry('-f', file, '--simulation-strict', '--fail-on-note')).toMatchObject({
      code: 0,
      notes: [
        { assumption: 'crd-is-installed', ignoredByAnnotation: true },
        { assumption: 'object-already-exists', ignoredByAnnotation: true },
      ],
    });
  });

  it('is also read from the Pod template', async () => {
    const web = app('a', usesSecret('db'));
    web.spec.template = ignoring('missing-secret', web.spec.template);
    expect(await runTry('-f', write(web, secret('shop-db')), '--fail-on-note')).toMatchObject({
      code: 0,
      findings: [{ rule: 'missing-secret', ignored: true }],
    });
  });

  it('accepts a finding that only the second installation of a chart has', async () => {
    const chart = writeFiles({
      'Chart.yaml': [{ apiVersion: 'v2', name: 'shop', version: '1.0.0' }],
      'templates/all.yaml': [
        ignoring('missing-secret', app('a', usesSecret('{{ .Release.Name }}-db'))),
        secret('shop-db'),
      ],
    });
    expect(await runTry(chart, '--phases=install')).toMatchObject({
      code: 0,
      phases: [{ name: 'install', result: 'passed' }],
      findings: [{ rule: 'missing-secret', ignored: true }],
    });
  });

  it('gives a warning for a misspelled rule, which accepts nothing', async () => {
    const file = write(ignoring('missing-secrte', app('a', usesSecret('db'))), secret('shop-db'));
    expect((await runTry('-f', file)).findings).toMatchObject([
      { rule: 'missing-secret', ignored: false },
      { rule: 'invalid-ignore', message: expect.stringMatching(/did you mean "?missing-secret/) },
    ]);
  });

  it.each([
    ['immutable-field', 0, ['immutable-field']],
    ['imutable-field', 1, ['immutable-field', 'invalid-ignore']],
  ])('reads %s from a manifest that the server rejects', async (pattern, code, rules) => {
    const old = write(job('migrate', {}, { image: 'db:1' }));
    const current = write(ignoring(pattern, job('migrate', {}, { image: 'db:2' })));
    expect(await runTry(current, '--upgrade-from', old, '--phases', 'upgrade')).toMatchObject({
      code,
      findings: rules.map((rule) => ({ rule })),
    });
  });
});

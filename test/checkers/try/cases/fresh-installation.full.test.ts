// Tests that --upgrade-from-ref also finds what only a fresh installation of the new version meets.
import { job } from '../../../support/objects/workloads.ts';
import { account, app, secret, usesSecret } from '../objects.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { runTry } from '../run-try.ts';
import { chart, commit, configMap, enterRepository } from './test-repository.ts';

putProgramsOnPath();

const fromMain = ['--upgrade-from-ref=main', '--phases=upgrade'];
const prefix = 'in a fresh installation: ';

describe('try --upgrade-from-ref', () => {
  it('fails if a pre-install hook cannot run', async () => {
    enterRepository({ ...chart('shop'), 'shop/templates/account.yaml': account('shop') });
    const hook = job('migrate');
    hook.metadata.annotations = { 'helm.sh/hook': 'pre-install' };
    hook.spec.template.spec.serviceAccountName = 'shop';
    commit({ 'shop/templates/hook.yaml': hook });
    const { code, lines } = await runTry('shop', ...fromMain);
    expect(lines).toEqual([
      expect.stringContaining(`hook-failed Job/migrate: ${prefix}`),
      expect.stringContaining(`missing-service-account Job/migrate: ${prefix}`),
    ]);
    expect(code).toBe(1);
  });

  it('fails if only an installation requires a value, and passes with that value', async () => {
    enterRepository(chart('shop'));
    const name = '{{ if .Release.IsInstall }}{{ required `no key` .Values.key }}{{ end }}a';
    commit({ 'shop/templates/key.yaml': configMap(name) });
    expect(await runTry('shop', ...fromMain)).toMatchObject({
      code: 1,
      lines: [expect.stringMatching(/^fresh-installation-fails: in a fresh.*no key/)],
    });
    const { code, lines, coverage } = await runTry('shop', ...fromMain, '--upgrade-set=key=b');
    expect({ code, lines }).toEqual({ code: 0, lines: [] });
    expect(coverage.checked).toContain('install: a fresh installation of the new version');
    expect(coverage.notChecked).not.toContain('a fresh installation of the new version');
  });

  it('warns about a Secret that only the old manifests have, but not about one that neither has', async () => {
    const workloads = {
      'app/web.yaml': app('web', usesSecret('key')),
      'app/other.yaml': app('other', usesSecret('absent')),
    };
    enterRepository({ ...workloads, 'app/key.yaml': secret('key') });
    commit({ 'app/key.yaml': configMap('settings') });
    const { lines } = await runTry('app', ...fromMain);
    expect(lines).toEqual([
      expect.stringContaining(`missing-secret Deployment/web: ${prefix}secret "key"`),
    ]);
  });
});

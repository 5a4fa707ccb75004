// Tests what `try` checks only for a chart: its capabilities, and other ways to install and upgrade it.
import { describe, expect, it } from '@jest/globals';
import { crd } from './objects.js';
import { putProgramsOnPath } from './programs-on-path.js';
import { fixture, runTry, write } from './run-try.js';

putProgramsOnPath();

const input = (path: string) => fixture(`inputs/${path}`);
/** With both a name and a namespace, there is no second installation. */
const onlyInstall = ['--phases=install', '--release-name=shop', '-n', 'default'];

describe('try CHART --api-versions', () => {
  it('renders what a template guards by an API', async () => {
    const flag = '--api-versions=monitoring.coreos.com/v1/ServiceMonitor';
    const { lines } = await runTry(input('guarded-by-capabilities'), ...onlyInstall, flag);
    expect(lines).toEqual([expect.stringContaining('custom-reference ServiceMonitor/web')]);
  });

  it('passes a chart that demands a group, and names an API that it cannot serve', async () => {
    const flags = [
      '--api-versions=apps/v1,monitoring.coreos.com/v1',
      '--api-versions=policy/v1beta1',
    ];
    const report = await runTry(input('chart-demands-crd'), ...onlyInstall, ...flags);
    expect(report).toMatchObject({ code: 0, lines: [] });
    expect(report.objects).toContainEqual(expect.objectContaining({ kind: 'PrometheusRule' }));
    expect(report.coverage.notChecked.filter((it) => it.includes('--api-versions'))).toEqual([
      'the API policy/v1beta1 of --api-versions, because frontdesk does not serve it',
    ]);
  });

  it('keeps a real CRD of the same group', async () => {
    const real = crd('monitoring.coreos.com', 'PrometheusRule');
    real.spec.versions[0].schema = { openAPIV3Schema: { type: 'object', required: ['absent'] } };
    const flags = ['-f', write(real), '--api-versions=monitoring.coreos.com/v1/PodMonitor'];
    const { errors } = await runTry(input('chart-demands-crd'), ...onlyInstall, ...flags);
    expect(errors).toEqual([expect.stringContaining('PrometheusRule')]);
  });
});

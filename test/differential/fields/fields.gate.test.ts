import { existsSync } from 'node:fs';
import { compareServers } from './compare.ts';
import { realBinary } from './servers.ts';
import { itNeeding } from '../../support/needing.ts';
import { seed } from '../../support/seeds.ts';
import { expectFewWithoutVerdict } from '../../support/no-verdict.ts';

const count = Number(process.env.FIELD_CASES ?? 3000);

itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(realBinary))(
  'generated writes get the same responses from frontdesk and kube-apiserver',
  async () => {
    const report = await compareServers({ seed, count });
    expect(report.unused).toEqual([]);
    expectFewWithoutVerdict(report.withoutVerdict, report.caseCount);
    const exact = ['verdict', 'result', 'warnings'];
    expect(report.unlisted.filter(({ aspect }) => exact.includes(aspect))).toEqual([]);
    expect(report.agreement('Pod, Service, ConfigMap', 'causes')).toBeGreaterThanOrEqual(0.999);
    expect(report.agreement('Pod, Service, ConfigMap', 'text')).toBeGreaterThanOrEqual(0.99);
    for (const group of ['other kinds', 'two fields', 'patch', 'apply', 'subresource']) {
      expect(report.excessDifferences(group, 'causes', 0.005)).toEqual([]);
      expect(report.excessDifferences(group, 'text', 0.025)).toEqual([]);
    }
  },
  1_800_000,
);

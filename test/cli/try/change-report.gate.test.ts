import { emptyReport } from '../../../checkers/try/report/build-report.ts';
import { formatChangeReport } from '../../../cli/try/change-report.ts';

describe('formatChangeReport', () => {
  it('groups a long list of objects by kind, and keeps a short one in a sentence', () => {
    const roles = Array.from({ length: 10 }, (_, index) => ({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRole',
      namespace: undefined,
      name: `r${index}`,
    }));
    const web = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'shop', name: 'web' };
    const upgrade = { restarted: [web], deleted: [{ ...web, name: 'api' }, ...roles] };
    const text = formatChangeReport(
      [{ name: 'a', report: { ...emptyReport, upgrade } }],
      'main',
      {},
    );
    expect(text.split('\n').slice(0, 4)).toEqual([
      'The upgrade restarted Deployment shop/web.',
      'The upgrade deleted 11 objects:',
      '  ClusterRole r0, r1, r2, r3, r4, r5, r6, r7, r8, r9',
      '  Deployment shop/api',
    ]);
  });
});

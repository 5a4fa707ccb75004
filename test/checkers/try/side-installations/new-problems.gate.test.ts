import { missingServiceAccountRule } from '../../../../checkers/try/rules/installation/missing-objects.ts';
import { findNewProblems } from '../../../../checkers/try/side-installations/new-problems.ts';
import { Renaming } from '../../../../checkers/try/rules/shared/renaming.ts';

const missingAccount = (binding: string, namespace: string, account: string) => ({
  rule: missingServiceAccountRule,
  object: { apiVersion: 'v1', kind: 'RoleBinding', namespace, name: binding },
  target: { kind: 'ServiceAccount', namespace, name: account },
  message: `serviceaccount "${account}" not found (subjects)`,
});

describe('findNewProblems', () => {
  it('leaves out a known problem in each namespace, but keeps another one of its rule', () => {
    const other = missingAccount('alt-shop', 'elsewhere', 'reader');
    const { findings } = findNewProblems(
      [missingAccount('shop', 'default', 'worker')],
      [
        missingAccount('alt-shop', 'default', 'worker'),
        missingAccount('alt-shop', 'elsewhere', 'worker'),
        other,
      ],
      new Renaming('shop', {}),
    );
    expect(findings).toEqual([other]);
  });
});

import { join } from 'node:path';
import { GitOpsFiles } from '../../../../checkers/repository/clusters/gitops-files.ts';
import { privateDirectories, useRepository } from '../private-files.ts';

it.each(privateDirectories)('GitOpsFiles takes no delivery from a link into %s', (directory) => {
  const application = 'apiVersion: argoproj.io/v1alpha1\nkind: Application';
  const file = `${directory}/a.yaml`;
  const root = useRepository(
    { 'own.yaml': application, [file]: application },
    { 'link.yaml': file },
  );
  const { deliveries } = new GitOpsFiles(root, ['own.yaml', 'link.yaml'], new Map());
  expect([...deliveries]).toEqual([join(root, 'own.yaml')]);
});

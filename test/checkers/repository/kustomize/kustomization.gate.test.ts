import { join } from 'node:path';
import {
  findIntendedPath,
  toKustomization,
} from '../../../../checkers/repository/kustomize/kustomization.ts';
import { parseFields } from '../../../../checkers/repository/files/source-files.ts';
import { privateDirectories, useRepository } from '../private-files.ts';

function findTargetType(root: string, resource: string): string {
  const [content] = parseFields(join(root, 'kustomization.yaml'), `resources: ['${resource}']`);
  return toKustomization(content, { root, trustsBases: false }).references[0].target.type;
}

describe('a resource counts as outside the repository', () => {
  it('if its path is absolute, because it may pass through a link', () => {
    const root = useRepository({ 'a.yaml': '' });
    expect(findTargetType(root, 'a.yaml')).toBe('file');
    expect(findTargetType(root, `${root}/link/../a.yaml`)).toBe('outside');
  });

  it('whether or not it exists there', () => {
    const root = useRepository({ '../outside/a.yaml': '' });
    expect(findTargetType(root, '../outside/a.yaml')).toBe('outside');
    expect(findTargetType(root, '../outside/b.yaml')).toBe('outside');
  });

  it.each(privateDirectories)('if its kustomization.yaml is a link into %s', (directory) => {
    const file = `${directory}/a.yaml`;
    const root = useRepository({ [file]: '' }, { 'base/kustomization.yaml': file });
    expect(findTargetType(root, 'base')).toBe('outside');
  });
});

it.each(privateDirectories)('findIntendedPath suggests no file in %s', (directory) => {
  const root = useRepository({ 'a.yaml': '', [`${directory}/a.yaml`]: '' });
  const context = { directory: root, repository: { root, trustsBases: false } };
  expect(findIntendedPath('../a.yaml', context)).toBe('a.yaml');
  expect(findIntendedPath(`../${directory}/a.yaml`, context)).toBeUndefined();
});

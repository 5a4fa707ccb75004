import { RepositoryReader } from '../../../../checkers/repository/model/reader.ts';
import { privateDirectories, useRepository } from '../private-files.ts';

it.each(privateDirectories)(
  'RepositoryReader reads nothing in %s, by its path or a link',
  (directory) => {
    const file = `${directory}/token`;
    const reader = new RepositoryReader(
      useRepository({ own: 'public', [file]: 'private' }, { inner: 'own', link: file }),
    );
    expect(reader.read('inner').toString()).toBe('public');
    for (const path of [file, 'link'])
      expect(() => reader.read(path)).toThrow(`${path} leads out of the repository`);
  },
);

import { execFileSync } from 'node:child_process';
import { validate } from '../../validate/check.ts';
import { privateDirectories, useRepository } from '../private-files.ts';

it.each(privateDirectories)(
  'a search follows no link to %s that git ignores but tracks',
  async (directory) => {
    const target = `${directory}/a.yaml`;
    const files = {
      '.git/HEAD': 'ref: refs/heads/main\n',
      '.gitignore': 'local.yaml',
      [target]: '{apiVersion: v1, kind: ConfigMap, metadata: {name: PRIVATE}}',
    };
    useRepository(files, { 'local.yaml': target });
    execFileSync('git', ['init', '--quiet']);
    execFileSync('git', ['add', '--force', 'local.yaml']);
    expect(await validate()).toMatchObject({
      diagnostics: [],
      warnings: [expect.stringContaining('local.yaml leads out of the repository')],
    });
  },
);

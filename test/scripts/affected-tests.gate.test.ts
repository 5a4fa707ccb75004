import { renameSync } from 'node:fs';
import { findAffectedTests } from '../../scripts/affected-tests.mjs';
import { commit, enterRepository, writeFiles } from '../checkers/try/cases/test-repository.ts';

const files = {
  'store/wal.ts': 'export const sync = 1;',
  'store/index.ts': "export {\n  sync,\n} from './wal.ts';",
  'cli/main.ts': "await import('../store/index.ts');",
  'test/cli/main.test.ts': "const program = new URL('../../cli/main.ts', import.meta.url);",
  'test/docs/links.test.ts': '',
  'test/store/types.test.ts': "import type { Wal } from '../../store/wal.ts';",
  'test/store/wal.test.ts': "import { sync } from '../../store/wal.ts';",
};
const usersOfWal = { nearby: ['test/store/wal.test.ts'], others: ['test/cli/main.test.ts'] };
const affectedSince = (ref) => findAffectedTests(process.cwd(), ref);

describe('findAffectedTests', () => {
  beforeEach(() => {
    enterRepository(files);
  });

  it('follows imports, dynamic imports and started programs, but no type imports', () => {
    writeFiles({ 'store/wal.ts': 'export const sync = 2;' });
    expect(affectedSince('HEAD')).toEqual(usersOfWal);
    commit();
    expect(affectedSince('HEAD')).toEqual({ nearby: [], others: [] });
    expect(affectedSince('HEAD~')).toEqual(usersOfWal);
  });

  it('selects the tests that still import a renamed file', () => {
    renameSync('store/wal.ts', 'store/log.ts');
    commit();
    expect(affectedSince('HEAD~').others).toEqual(usersOfWal.others);
  });

  it.each([
    ['test/store/new.test.ts', ['test/store/new.test.ts']],
    ['test/cli/inputs/pod.yaml', ['test/cli/main.test.ts']],
    ['README.md', ['test/docs/links.test.ts']],
    ['package.json', Object.keys(files).filter((file) => file.startsWith('test/'))],
  ])('selects tests by their directory for a new %s', (file, nearby) => {
    writeFiles({ [file]: '' });
    expect(affectedSince('HEAD')).toEqual({ nearby, others: [] });
  });
});

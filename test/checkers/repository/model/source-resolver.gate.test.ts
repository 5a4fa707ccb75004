import { join } from 'node:path';
import { SourceResolver } from '../../../../checkers/repository/model/source-resolver.ts';
import { privateDirectories, useRepository } from '../private-files.ts';

describe.each(privateDirectories)('SourceResolver with a link to %s', (directory) => {
  function openResolver() {
    const links = { 'shared/link': directory, 'chart/files': 'shared' };
    const root = useRepository({ [`${directory}/private/a.yaml`]: '' }, links);
    return new SourceResolver(root, { workTree: root });
  }
  const refusal = 'shared/link leads out of the repository';

  it('rejects a chart that reaches it through another link', () => {
    const resolver = openResolver();
    expect(() => resolver.confineTree(join(resolver.root, 'chart'))).toThrow(refusal);
  });

  it('rejects it as a local source', () => {
    const resolver = openResolver();
    expect(() => resolver.openLocalSource(join(resolver.root, 'shared/link'))).toThrow(refusal);
  });

  it('suggests no name from behind it', () => {
    const source = { url: '', branch: '', isMapped: true, isPinned: false, isOtherBranch: false };
    expect(() => openResolver().locate(source, 'shared/link/privat')).toThrow(
      expect.objectContaining({ mistake: expect.objectContaining({ advice: '' }) }),
    );
  });
});

// Tests that each option with patterns is relative to its own source, the flags or the file.
import { useFiles } from '../../support/use-files.ts';
import { validate } from './check.ts';

const template = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Name }}\n';

describe.each([
  ['exclude', 'preprocessed', []],
  ['preprocessed', 'exclude', ['a.yaml']],
])('in a subdirectory, the patterns of %s', (option, otherOption, uncheckedFiles) => {
  async function validateInSubdirectory(settings, options) {
    useFiles({
      '.frontdesk.yaml': JSON.stringify({ validate: settings }),
      'apps/a.yaml': template,
      'apps/b.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: b}\n',
    });
    process.chdir('apps');
    const report = await validate(options);
    return [report.diagnostics, (report.uncheckedFiles ?? []).map(({ file }) => file)];
  }

  it('are relative to the settings file that has them', async () => {
    const result = await validateInSubdirectory({ [option]: ['apps/a.yaml'] }, {});
    expect(result).toEqual([[], uncheckedFiles]);
  });

  it('are relative to the working directory if they are given as an option', async () => {
    const settings = { [otherOption]: ['other/'] };
    const result = await validateInSubdirectory(settings, { [option]: './a.yaml' });
    expect(result).toEqual([[], uncheckedFiles]);
  });
});

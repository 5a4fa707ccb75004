import { SettingsFile } from '../../../../checkers/repository/files/settings-file.ts';
import { privateDirectories, useRepository } from '../private-files.ts';

it.each(privateDirectories)('a settings file that is a link into %s is not read', (directory) => {
  const file = `${directory}/a.yaml`;
  useRepository({ [file]: 'validate: {}' }, { '.frontdesk.yaml': file });
  expect(() => new SettingsFile('.frontdesk.yaml')).toThrow('is a link that leaves the repository');
});

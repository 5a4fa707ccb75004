import { renameSync, symlinkSync } from 'node:fs';
import { resolve } from 'node:path';
import { FileRoles } from '../../../checkers/validate/file-roles.ts';
import { useFiles } from '../../support/use-files.ts';

it("FileRoles reads a chart's templates, but not through a symbolic link", () => {
  useFiles({
    'web/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0',
    'web/config.yaml': 'a: b',
    'web/templates/app/map.yaml': '{{ .Files.Get "config.yaml" }}',
  });
  expect(new FileRoles().of('web/config.yaml')).toBe('chart-data');
  renameSync('web/templates', 'elsewhere');
  symlinkSync(resolve('elsewhere'), 'web/templates', 'junction');
  expect(new FileRoles().of('web/config.yaml')).toBe('manifest');
});

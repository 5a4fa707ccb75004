import { execFileSync } from 'node:child_process';
import { readdirSync, symlinkSync } from 'node:fs';
import { unpackChart } from '../../../../checkers/repository/helm/chart-files.ts';
import { nextVersion } from '../../../../checkers/try/installers/next-version.ts';
import { writeFiles } from '../../../support/mock-servers/backend-server.ts';

it.each([
  ['1.4.9', '1.4.10'],
  ['v1.4.9-rc1', 'v1.4.10-rc1'],
  ['24.04', '24.05'],
  ['3f9a1c2', '0f9a1c2'],
  ['0f9a1c2', '1f9a1c2'],
  ['sha-3f9a1c2', 'sha-4f9a1c2'],
  ['RELEASE.2024-01-16', 'RELEASE.2025-01-16'],
  ['latest', 'latest-1'],
  ['', ''],
])('nextVersion changes %j to %j', (version, next) => {
  expect(nextVersion(version)).toBe(next);
});

it('unpackChart leaves out .helmignore, which Helm does not apply to an archive', async () => {
  const source = await writeFiles({ 'Chart.yaml': 'name: shop', '.helmignore': 'files/' });
  const path = await writeFiles({});
  execFileSync('tar', ['-czf', path('shop.tgz'), '.'], { cwd: source('') });
  expect(readdirSync(await unpackChart(path('shop.tgz'), path('')))).toEqual(['Chart.yaml']);
});

it('unpackChart removes the symbolic links that lead out of the chart', async () => {
  const source = await writeFiles({ 'Chart.yaml': 'name: shop' });
  const path = await writeFiles({ 'private.txt': 'password' });
  symlinkSync(path('private.txt'), source('file'));
  symlinkSync(path(''), source('directory'));
  execFileSync('tar', ['-czf', path('shop.tgz'), '.'], { cwd: source('') });
  expect(readdirSync(await unpackChart(path('shop.tgz'), path('')))).toEqual(['Chart.yaml']);
  expect(readdirSync(path(''))).toContain('private.txt');
});

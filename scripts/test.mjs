// Builds what the tests need and runs Jest: `node scripts/test.mjs PROJECT [JEST_ARGUMENT ...]`.
// The project `default` selects the fast projects. If paths are given, it also selects `e2e`.
// Without paths, the fast projects skip the tests that are declared with itSlow().
import { execFileSync } from 'node:child_process';
import { fromRoot } from './project.mjs';

const [project = 'default', ...args] = process.argv.slice(2);

try {
  execFileSync(process.execPath, [fromRoot('scripts/prepare.mjs'), '--tests', '--assets-only'], {
    stdio: 'inherit',
  });
} catch {
  // The build has already printed its error.
  process.exit(1);
}

const hasPaths = args.some((arg) => !arg.startsWith('-') || arg.startsWith('--testPathPatterns'));
const defaults = ['unit', 'integration', 'smoke', ...(hasPaths ? ['e2e'] : [])];
const projects = project === 'default' ? defaults : project.split(',');
if (!hasPaths && ['default', 'unit', 'integration'].includes(project))
  process.env['FRONTDESK_SKIP_SLOW_TESTS'] = '1';

// These projects start processes, which can take long while other tests share the cores.
const startsProcesses = projects.includes('e2e') || projects.includes('long');
const timeout = startsProcesses ? ['--testTimeout=120000'] : [];

// Jest is imported here because the build may have just installed it.
const { run } = await import('jest');
await run([...timeout, ...args, '--selectProjects', ...projects]);

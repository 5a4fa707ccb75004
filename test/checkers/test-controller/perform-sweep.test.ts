import { chmodSync, existsSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { writeFiles } from '../../support/backend-server.js';
import { until } from '../../support/until.js';
import { startSweep } from './sweep.js';

const sample = ['-f', 'crd.yaml', '--sample=small.yaml'];

it('the first Ctrl-C ends a sweep while -k renders', async () => {
  const kubectl = '#!/bin/sh\ntouch "$0.started"; sleep 600';
  const path = await writeFiles({ kubectl, 'kustomization.yaml': '' });
  chmodSync(path('kubectl'), 0o755);
  const env = { PATH: `${path('')}:${process.env.PATH}` };
  const { child, result } = startSweep([...sample, '-k', path(''), '--', 'true'], env);
  await until(() => existsSync(path('kubectl.started')), 60_000);
  child.kill('SIGINT');
  expect(await result).toMatchObject({ code: 130, stdout: '' });
});

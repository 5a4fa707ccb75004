import { expect, it } from '@jest/globals';
import { argumentsOf } from '../../../../checkers/test-controller/programs/rules.js';

it.each([
  [{ program: 'etcd' }, { command: ['/bin/etcd', '-a'], args: ['-b'] }, ['-a', '-b']],
  [{ program: 'etcd' }, { args: ['-b'] }, ['-b']],
  [{ program: './bin/etcd' }, { args: ['etcd', '-b'] }, ['-b']],
  [{ command: ['node', 'a.js'] }, { command: ['/bin/etcd', '-a'], args: ['-b'] }, ['a.js']],
])('argumentsOf gives the rule %j and the container %j the words %j', (rule, container, words) => {
  expect(argumentsOf(rule, container)).toEqual(words);
});

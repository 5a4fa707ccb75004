import { seed } from '../../../support/seeds.ts';
import { defineProtocolTests } from './protocol-scenarios.ts';

defineProtocolTests(seed);

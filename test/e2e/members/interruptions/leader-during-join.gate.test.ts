import { describeInterruptedJoin } from './interruptions.js';

describeInterruptedJoin('leader');

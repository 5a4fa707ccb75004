import { describeRollingUpgrade } from './rolling-upgrade.js';

describeRollingUpgrade('2d926e4a');

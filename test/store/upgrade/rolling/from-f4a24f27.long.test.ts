import { describeRollingUpgrade } from './rolling-upgrade.js';

describeRollingUpgrade('f4a24f27');

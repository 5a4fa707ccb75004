import { describeRollingUpgrade } from './rolling-upgrade.js';

describeRollingUpgrade('3bf1aeac');

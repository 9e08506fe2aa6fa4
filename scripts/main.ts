#!/usr/bin/env node
/**
 * The command's path in preview 2. Apps that its `create-tideline` made start `dist/scripts/main.js`, and so
 * do the links that npx keeps for a clone.
 */
import '../cli/main.ts';

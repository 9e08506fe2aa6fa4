/**
 * The command's path in the releases up to 2786244. Apps that their `create-tideline` made start
 * `dist/scripts/main.js`.
 */
import '../cli/main.ts';

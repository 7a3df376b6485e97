export { appReport as default } from '../reports/load/app-page.js';

// node audit.mjs CHROMIUM LINK ID: revokes the token of the intern and finds that in the audit log, for test_audit.py.
import assert from 'node:assert/strict'
import { keyboardPage, outside } from './browser.mjs'

const [chromium, link, id] = process.argv.slice(2)
const { page, role, sees, write, go, confirm, end } = await keyboardPage(chromium)
await page.goto(link)
await go('Audit', 'Audit and tokens')

const intern = role('row', /intern/, role('region', 'Tokens'))
await confirm(role('button', 'Revoke', intern))
await intern.waitFor({ state: 'detached' })

const log = role('region', 'Audit log')
await role('row', new RegExp(`'dora' 127.* token revoke .*${id}`), log).waitFor()
await page.setViewportSize({ width: 360, height: 740 })
assert.deepEqual(await outside(page, 360), [])
await write(log.getByRole('searchbox'), 'no such words')
await page.keyboard.press('Enter')
await sees('No entries.', log)
await end()

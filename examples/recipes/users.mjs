// Turns authentication on, with a root user and a user who may access only one prefix.
import { Client, readTlsFiles } from 'keelson-client'

const connection = { endpoints: ['https://127.0.0.1:2379'], tls: readTlsFiles({ ca: 'ca.pem' }) }

await using admin = new Client(connection)
await admin.auth.addUser('root', 'root-password')
await admin.auth.addRole('root')
await admin.auth.grantRole('root', 'root')
await admin.auth.addUser('shop', 'shop-password')
await admin.auth.addRole('shop')
await admin.auth.grantPermission('shop', 'readwrite', 'shop/', { prefix: true })
await admin.auth.grantRole('shop', 'shop')
await admin.auth.enable()

await using shop = new Client({ ...connection, credentials: { user: 'shop', password: 'shop-password' } })
await shop.put('shop/open', 'yes')
await shop.get('payroll').catch((error) => console.log(error.reason)) // => PermissionDenied

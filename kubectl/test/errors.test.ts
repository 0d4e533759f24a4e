import t from 'tap';
import { upgradeError } from '../src/errors.js';

t.test("a refused exec keeps the kubelet's reason or the apiserver's Status", async (t) => {
  const messageOf = (body: string) => upgradeError(404, Buffer.from(body)).message;
  t.match(
    messageOf('container not found ("c")\n'),
    /unable to upgrade connection: container not found \("c"\)$/,
  );
  t.equal(messageOf('{"status":"Failure","code":404,"message":"no such pod"}'), 'no such pod');
});

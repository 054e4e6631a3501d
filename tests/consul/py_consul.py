"""py-consul while the leader is killed: it holds a lock, raises the key `count`, and follows it with a blocking query."""
import sys
import time

import consul

client = consul.Consul(host=sys.argv[1], port=int(sys.argv[2]))
client.agent.service.register('py', port=80, tags=['a'], check=consul.Check.ttl('1h'))
client.agent.check.ttl_pass('service:py')
session = client.session.create(ttl=3600, lock_delay=0)
assert client.kv.put('count', '0', acquire=session)
index, failures = None, 0
while client.kv.get('stop', consistency='stale')[1] is None:
    try:
        later, entry = client.kv.get('count', index=index, wait='1s')
        assert int(later) >= int(index or 0) and entry['Session'] == session
        client.kv.put('count', str(int(entry['Value']) + 1), cas=entry['ModifyIndex'])
        client.session.renew(session)
        index = later
    except consul.ConsulException:
        failures += 1
        assert failures < 30
        time.sleep(0.2)
assert [each['Service']['ID'] for each in client.health.service('py', passing=True, tag='a')[1]] == ['py']
assert client.session.destroy(session) and 'Session' not in client.kv.get('count')[1]

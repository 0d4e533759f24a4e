import { parseCase } from './contract.js';
import { describedTypes } from './described-objects.js';

/**
 * Hand-written kubectl command lines, each of which must behave the same with the stock and the built-in
 * kubectl. They cover what flag-cases.ts does not generate: specific arguments, and three or more flags.
 * objects.ts defines the objects and files. `odd` stands for an invalid value, `absent` names a missing
 * object, and Widget is a custom resource.
 */
export const listedCases = `
delete -f two.yaml -l app=web
delete -f relabelled.yaml -l app=web
delete -f two.yaml -l '=('
delete deploy -l ' '
delete deploy web absent db
delete deploy web --all
delete deploy absent --ignore-not-found
delete deploy absent --dry-run=client
delete deploy -- web
delete cm ..
delete cm/
delete node db -n other
label -f relabelled.yaml -l app=web a=b
scale -f relabelled.yaml -l app=web --replicas=3
scale deploy absent --replicas=3
scale cm/web deploy/web --replicas=3
set image -f relabelled.yaml -l app=db app=new
get -f two.yaml -l app=web -o yaml
get all
get deploy/web pod/web deploy/db
get deploy,deployments
get deploy web -n absent
get deploy deploy/web
get deployments.v1.apps,roles.rbac -o name
get deploy web absent -o name
get deploy absent -o yaml
get deploy -l app=none -o json
get deploy web -o jsonpath={.metadata.managedFields[0].operation}
get nodes -l app=none
get pods --as=ada --as-group=system:masters -A
get widget texts sample -o yaml
get widget texts sample -o json
get widgets --sort-by=.spec.size
get widgets --sort-by=.spec.n -o name
get widgets --sort-by=.metadata.name
get widgets --sort-by=.spec.odd -o name
get widgets --sort-by=.spec.odd
get widget sample -o custom-columns=A:spec.a[*].n,M:spec.m,E:spec.a[2].s,N:spec.m.s,O:odd
wait ns/default '--for=jsonpath={.status.phase}=''Active'''
wait deploy/web --for=jsonpath={.status.conditions[?(@.type=="Available")].status}=True
wait deploy/paused --for=condition=Available --timeout=0
wait deploy/absent --for=delete
describe deploy pa
describe pod db
describe rs web-1
describe svc front
describe node web
describe role,rolebinding reader
describe cm,secret web
describe job,cronjob web
describe ingress web
describe ds/agent sts/store pdb/store
describe ns/other sa/default
describe widget w4
explain pod.spec.restartPolicy
explain configmap
apply -f one.yaml two.yaml
apply -f placed.yaml -n default
apply -f one.yaml --dry-run=
apply -f one.yaml --dry-run server
create deployment a b --image=a
create job new --from=cronjob/web
create job new --image=a -- b c
create rolebinding new --role=reader --user=ada
create secret generic new --from-literal=a=1 --from-literal=a=2
create configmap web
edit cm web
label deploy web app=other
label deploy web app=other --overwrite
label deploy web app- absent-
label deploy web a=b a-
label deploy a=b web
annotate deploy web note=new
annotate deploy web note=new --overwrite
annotate deploy web note-
patch deploy web --type=json -p [{"op":"remove","path":"/metadata/labels"}]
patch widget w0 -p {"spec":{"n":1}}
patch widget w0 --type=merge -p 'spec: {size: null}'
set image deploy web absent app=new
set image cronjob/web pod/web *=new
set image svc/front a=b
set env deploy/web A-
set env deploy/web B=1 B=2
expose svc front --name=new
expose pod web
expose cm web
autoscale ds agent --max=2
rollout resume deploy/paused
rollout restart ds/agent sts/store deploy/paused pod/web
rollout status ds/agent sts/store deploy/paused --watch=false
rollout history pod/web
rollout undo ds/agent
cordon web absent
uncordon db
drain web --force --ignore-daemonsets --delete-emptydir-data
drain web --force --ignore-daemonsets --delete-emptydir-data --dry-run=client
drain db --force --grace-period=0
taint node web old-
taint node web old=b:NoSchedule
taint node web old=b:NoSchedule --overwrite
taint node web a=b:Odd
auth can-i odd nodes
auth can-i get /healthz --as=ada
${describedTypes.map((type) => `describe ${type}`).join('\n')}
explain pod --recursive
explain crd.spec.versions --recursive
get pods -v=6
get pods --request-timeout=30
get pods --request-timeout=odd
create clusterrole new --verb=get --non-resource-url=/logs/*
describe deploy web --show-events=false
set env deploy/web --from=configmap/web --keys=a-key
get --raw /api/v1/namespaces/default/configmaps?labelSelector=app%3Dweb&limit=1
apply -f two.yaml && apply view-last-applied deploy web && diff -f two.yaml && diff -k base
certificate deny web && certificate deny web && certificate approve web
get deploy web --subresource=scale
get deploy web --subresource=status -o yaml
get deploy -o jsonpath-as-json={.items[*].metadata.labels}
get deploy -o go-template-file=template.txt
get pods -o go-template --template '{{range .items}}{{.metadata.name}}{{"\\n"}}{{end}}'
get svc front -o 'go-template={{(index .spec.ports 0).port}} {{.odd}} {{.odd.more}} {{index .spec "odd"}} {{.spec.ports}}'
get secret web -o 'go-template={{range $k, $v := .data}}{{printf "%-6s|%q" $k $v}}{{$v | base64decode | println}}{{end}}'
get widget sample -o 'go-template={{range .spec.a}} {{- if gt .n 1}}a{{else if and .b (eq .s "q" "x")}}b{{else}}{{.f}}{{end -}} ;{{end}}'
get widget sample -o 'go-template={{$n := 0}}{{with .spec.m}}{{$n = len .}}{{$.kind}}{{.s}}{{end}}{{/* a */}}{{print $n 1 "a" (or .odd 2)}}'
get widget sample -o 'go-template={{range .odd}}a{{else}}{{not .odd}}{{end}}{{ne .odd "a"}}{{.spec}}'
apply -R -f tree
apply -f invalid.yaml --validate=warn
patch deploy web --patch-file=patch.yaml
label deploy web --list
create pdb new --selector=a=b,c=d --max-unavailable=1
run new --image=a --expose --port=80 --dry-run=client -o yaml
run new --image=a --expose --port=80 -l a=b -n other
debug node/web --image=a
debug node/web --image=a --profile=general
debug node/web --image=a --profile=netadmin
debug web --copy-to=new --set-image=app=new
debug web --copy-to=new -c app -- sh
wait deploy/web --for=create
wait deploy/absent --for=create --timeout=1s
logs absent
logs web side
exec db -c app -- sh -c 'exit 3'
`
  .trim()
  .split('\n')
  .map(parseCase);

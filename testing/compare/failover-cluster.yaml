members: 1
apiservers: 1
schedulers: 1
controllerManagers: 1
